using System.Buffers;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>Puts the bytes that a crash left in the commit files back into their segments, before the logs are opened. To do it twice does no harm.</summary>
internal static class CommitReplay
{
    /// <summary>Replays, syncs the segments, and removes the commit files. Throws <see cref="IOException"/>; the files stay then.</summary>
    /// <param name="wasCleanShutdown">Then files that are there are stale: somebody who does not know them has had the directory since they were written.</param>
    /// <returns>Bytes that were missing in the segments.</returns>
    public static long Run(DirectoryState state, bool wasCleanShutdown)
    {
        var files = Read(state);
        var restored = wasCleanShutdown ? 0 : Restore(state, files.SelectMany(static file => file.Entries));
        foreach (var (path, _, _) in files)
        {
            using (var file = state.FileSystem.Open(path, FileOpenMode.Existing))
            {
                if (file.Length >= CommitBlock.Alignment)
                {
                    CommitFile.Invalidate(file);
                }
            }

            state.FileSystem.DeleteFile(path);
        }

        return restored;
    }

    /// <returns>The older one first.</returns>
    private static List<Found> Read(DirectoryState state)
    {
        List<Found> files = [];
        foreach (var path in (string[])[CommitFile.PathOf(state, 0), CommitFile.PathOf(state, 1)])
        {
            if (state.FileSystem.FileExists(path))
            {
                List<CommitEntry> entries = [];
                var number = CommitBlock.ReadAll(AtomicFile.TryRead(state.FileSystem, path), entries)?.Number ?? -1;
                files.Insert(files is [var first] && first.Generation < number ? 1 : 0, new Found(path, number, entries));
            }
        }

        return files;
    }

    private static long Restore(DirectoryState state, IEnumerable<CommitEntry> entries)
    {
        Dictionary<string, List<CommitEntry>> partitions = [];
        foreach (var entry in entries)
        {
            if (entry.Bytes.IsEmpty)
            {
                partitions.Remove(entry.Partition);
            }
            else if (!partitions.TryAdd(entry.Partition, [entry]))
            {
                partitions[entry.Partition].Add(entry);
            }
        }

        List<LogFile> segments = [];
        var restored = 0L;
        foreach (var (name, ofPartition) in partitions.Where(static partition => LogFileNames.TryParseDirectory(partition.Key, out _)))
        {
            var directory = new PartitionDirectory(Path.Combine(state.Path, name));
            foreach (var ofSegment in ofPartition.GroupBy(static entry => entry.Segment))
            {
                // One that is not there was removed by retention.
                var segment = new LogFile(state.Handles, directory, LogFileNames.Segment(ofSegment.Key, LogFileNames.LogSuffix));
                if (state.FileSystem.FileExists(segment.Path))
                {
                    restored += ofSegment.Sum(entry => (long)Restore(segment, entry));
                    segments.Add(segment);
                }
            }
        }

        SegmentSync.All(state, segments);
        segments.ForEach(static segment => segment.Close());
        return restored;
    }

    /// <summary>Writes nothing where the bytes are there, as after a crash of the process alone: that needs no room, and leaves no more to sync.</summary>
    private static int Restore(LogFile segment, in CommitEntry entry)
    {
        var there = ArrayPool<byte>.Shared.Rent(entry.Bytes.Length);
        var isThere = entry.Bytes.Span.SequenceEqual(there.AsSpan(0, segment.Read(there.AsSpan(0, entry.Bytes.Length), entry.Position)));
        ArrayPool<byte>.Shared.Return(there);
        if (isThere)
        {
            return 0;
        }

        segment.Write(entry.Bytes.Span, entry.Position);
        return entry.Bytes.Length;
    }

    private sealed record Found(string Path, long Generation, List<CommitEntry> Entries);
}

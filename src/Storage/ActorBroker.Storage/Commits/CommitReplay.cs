using System.Buffers;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>Puts the bytes that a crash left in the commit files back into their segments, before the logs are opened. To do it twice does no harm.</summary>
internal static class CommitReplay
{
    /// <summary>Replays, syncs the segments, and removes the commit files. Throws <see cref="IOException"/>; the files stay then.</summary>
    /// <param name="wasCleanShutdown">Then files that are there are stale: somebody who does not know them has had the directory since they were written.</param>
    /// <param name="warn">Receives a message when stale files are discarded.</param>
    /// <returns>Bytes that were missing in the segments.</returns>
    public static long Run(DirectoryState state, bool wasCleanShutdown, Action<string> warn)
    {
        var files = Read(state);
        var segments = wasCleanShutdown ? [] : FindSegments(state, files.SelectMany(static file => file.Entries));
        var restored = 0L;
        if (segments.Exists(static segment => segment.Missing.Count > 0) && IsStale(state, files[^1].Generation, segments))
        {
            warn($"Discarded the commit log in {state.Path}: an older version has used the directory since it was written");
        }
        else
        {
            restored = Restore(state, segments);
        }

        segments.ForEach(static segment => segment.File.Close());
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

    private static bool IsStale(DirectoryState state, long generation, List<ReplayedSegment> segments) =>
        generation >= CommitGuard.FirstGeneration
            ? !CommitGuard.Exists(state)
            : UnguardedCommits.PrecedeLastStart(state) || segments.Exists(segment =>
                segment.Missing is [var first, ..] && UnguardedCommits.IsContradicted(state, segment.Directory, segment.File, first));

    private static List<ReplayedSegment> FindSegments(DirectoryState state, IEnumerable<CommitEntry> entries)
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

        List<ReplayedSegment> segments = [];
        foreach (var (name, ofPartition) in partitions.Where(static partition => LogFileNames.TryParseDirectory(partition.Key, out _)))
        {
            var directory = new PartitionDirectory(Path.Combine(state.Path, name));
            foreach (var ofSegment in ofPartition.GroupBy(static entry => entry.Segment))
            {
                // One that is not there was removed by retention.
                var segment = new LogFile(state.Handles, directory, LogFileNames.Segment(ofSegment.Key, LogFileNames.LogSuffix));
                if (state.FileSystem.FileExists(segment.Path))
                {
                    segments.Add(new ReplayedSegment(directory, segment, [.. ofSegment.Where(entry => !Contains(segment, entry))]));
                }
            }
        }

        return segments;
    }

    /// <summary>Writes nothing where the bytes are there, as after a crash of the process alone: that needs no room, and leaves no more to sync.</summary>
    private static long Restore(DirectoryState state, List<ReplayedSegment> segments)
    {
        var restored = 0L;
        foreach (var (_, file, missing) in segments)
        {
            foreach (var entry in missing)
            {
                file.Write(entry.Bytes.Span, entry.Position);
                restored += entry.Bytes.Length;
            }
        }

        SegmentSync.All(state, segments.ConvertAll(static segment => segment.File));
        return restored;
    }

    private static bool Contains(LogFile segment, in CommitEntry entry)
    {
        var there = ArrayPool<byte>.Shared.Rent(entry.Bytes.Length);
        var isThere = entry.Bytes.Span.SequenceEqual(there.AsSpan(0, segment.Read(there.AsSpan(0, entry.Bytes.Length), entry.Position)));
        ArrayPool<byte>.Shared.Return(there);
        return isThere;
    }

    private sealed record ReplayedSegment(PartitionDirectory Directory, LogFile File, List<CommitEntry> Missing);

    private sealed record Found(string Path, long Generation, List<CommitEntry> Entries);
}

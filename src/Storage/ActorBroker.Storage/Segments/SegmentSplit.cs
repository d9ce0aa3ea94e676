using ActorBroker.Model;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>
/// Gives what a segment holds beyond the offsets that index entries can tell a segment of its own. Old versions of Kafka made such segments when they compacted
/// (KAFKA-6264), and newer ones split them like this when they load them.
/// </summary>
internal static class SegmentSplit
{
    private const int CopyBytes = 1 << 20;

    /// <summary>Moves the batches from <paramref name="position"/> on, the first of which is at <paramref name="offset"/>, into a new segment. A crash in between leaves them in
    /// the old segment, or in both; then <see cref="Finish"/> is what is left to do.</summary>
    /// <returns>The new segment's files.</returns>
    public static IReadOnlyList<FileEntry> Run(DirectoryState state, PartitionDirectory directory, Segment segment, long position, long fileLength, Offset offset)
    {
        var name = LogFileNames.Segment(offset, LogFileNames.LogSuffix);
        var temporary = directory.Combine(name + AtomicFile.TemporarySuffix);
        using (var copy = state.FileSystem.Open(temporary, FileOpenMode.CreateEmpty))
        {
            Copy(segment.Log, position, fileLength, copy);
            copy.Sync();
        }

        var aborted = MoveAborted(state, directory, segment, offset);
        // The log file last: its name tells that the segment is whole.
        state.FileSystem.MoveFile(temporary, directory.Combine(name));
        state.FileSystem.SyncDirectory(directory.Path);
        Finish(segment, position, offset);
        return [new FileEntry(name, IsDirectory: false, fileLength - position, segment.LastWriteMs), aborted];
    }

    /// <summary>Cuts off what another segment has by now.</summary>
    public static void Finish(Segment segment, long position, Offset offset)
    {
        segment.Log.SetLength(position);
        segment.Log.Sync();
        segment.Aborted.TruncateTo(offset);
    }

    private static void Copy(LogFile log, long from, long end, IFile target)
    {
        var buffer = new byte[(int)Math.Min(CopyBytes, end - from)];
        for (var at = from; at < end;)
        {
            var count = log.Read(buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at)), at);
            if (count == 0)
            {
                throw new EndOfStreamException($"{log.Path} ends at {at}, not at {end}");
            }

            target.Write(buffer.AsSpan(0, count), at - from);
            at += count;
        }
    }

    /// <summary>The aborted transactions whose marker moves go along.</summary>
    private static FileEntry MoveAborted(DirectoryState state, PartitionDirectory directory, Segment segment, Offset offset)
    {
        var stay = segment.Aborted.ReadAll().Count(transaction => transaction.LastOffset < offset);
        var entries = new byte[(segment.Aborted.Count - stay) * AbortedTransactionIndex.EntrySize];
        var name = LogFileNames.Segment(offset, LogFileNames.AbortedIndexSuffix);
        if (entries.Length > 0)
        {
            segment.Aborted.File.Read(entries, (long)stay * AbortedTransactionIndex.EntrySize);
            AtomicFile.Write(state.FileSystem, directory.Combine(name), entries, sync: true);
        }

        return new FileEntry(name, IsDirectory: false, entries.Length, segment.LastWriteMs);
    }
}

using System.Globalization;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// Decides whether commit files from before the <see cref="CommitGuard"/> are stale. It looks for traces of a later run
/// that neither a power failure nor a copy of the directory can leave. See docs/formats/commit-log.md.
/// </summary>
internal static class UnguardedCommits
{
    /// <summary>Returns whether the broker registered again after the last write to the commit files.</summary>
    public static bool PrecedeLastStart(DirectoryState state)
    {
        var entries = state.FileSystem.List(state.Path);
        var writtenMs = entries.Where(static entry => entry.Name.StartsWith(LogFileNames.CommitLog, StringComparison.Ordinal))
            .Max(static entry => entry.LastWriteMs);

        // Archives round times down, to two seconds at worst. The kernel's file times lag by up to one timer tick.
        writtenMs += writtenMs % 1_000 == 0 ? 2_000 : 20;

        // A copy can put the file times in any order, so the timestamp inside the journal has to agree.
        return entries.Any(entry => entry.Name == LogFileNames.BrokerEpoch && entry.LastWriteMs > writtenMs)
            && FindRegistrationMs(state) > writtenMs;
    }

    /// <summary>Returns whether the log has continued differently from an entry whose bytes are not in its segment.</summary>
    public static bool IsContradicted(DirectoryState state, PartitionDirectory directory, LogFile segment, CommitEntry entry)
    {
        var epochs = ReadEpochs(state, directory);
        var nextSegment = ListSegments(state, directory).Where(start => start > entry.Segment).Cast<Offset?>().Min();
        for (var rest = entry.Bytes.Span; BatchHeader.TryRead(rest, out var header); rest = rest[header.Size..])
        {
            if (nextSegment <= header.BaseOffset
                || epochs.Exists(start => start.Epoch > header.LeaderEpoch && start.StartOffset <= header.BaseOffset))
            {
                return true;
            }
        }

        return HasOtherBatch(segment, entry);
    }

    /// <summary>Returns whether an entry is at or beyond the end of a segment that compaction has made shorter since.</summary>
    /// <param name="lostPower">Whether the bytes before the entry can have been lost.</param>
    public static bool IsPastCompactedEnd(LogFile segment, CommitEntry entry, bool lostPower)
    {
        var length = LengthOf(segment);
        if (entry.Position < length || !BatchHeader.TryRead(entry.Bytes.Span, out var missing))
        {
            return false;
        }

        var scanner = new HeaderScanner(segment, 0, length, stackalloc byte[HeaderScanner.WindowSize]);
        while (scanner.MoveNext())
        {
            if (scanner.Header.NextOffset > missing.BaseOffset)
            {
                return true;
            }
        }

        return entry.Position > length && !lostPower;
    }

    private static bool HasOtherBatch(LogFile segment, CommitEntry entry)
    {
        var scanner = new HeaderScanner(segment, 0, LengthOf(segment), stackalloc byte[HeaderScanner.WindowSize]);
        while (scanner.MoveNext() && scanner.Position - entry.Position is var at && at < entry.Bytes.Length)
        {
            if (scanner.NextPosition <= entry.Position)
            {
                continue;
            }

            // The checksum does not cover the base offset, which a torn write may have lost.
            var batch = new byte[scanner.Header.Size];
            if (segment.Read(batch, scanner.Position) == batch.Length && BatchChecksum.IsValid(batch)
                && (at < 0 || !entry.Bytes.Span[((int)at + sizeof(long))..].StartsWith(batch.AsSpan(sizeof(long)))))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>A broker epoch is at most the journal offset after the registration, so the result is never too late.</summary>
    private static long? FindRegistrationMs(DirectoryState state)
    {
        var name = LogFileNames.Directory(new TopicPartition(TopicName.ClusterMetadata, 0));
        var journal = new PartitionDirectory(Path.Combine(state.Path, name));
        var text = AtomicFile.TryReadText(state.FileSystem, Path.Combine(state.Path, LogFileNames.BrokerEpoch));
        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var epoch)
            || !state.FileSystem.DirectoryExists(journal.Path)
            || ListSegments(state, journal).Where(start => start.Value < epoch).Cast<Offset?>().Max() is not { } baseOffset)
        {
            return null;
        }

        var segment = new LogFile(state.Handles, journal, LogFileNames.Segment(baseOffset, LogFileNames.LogSuffix));
        var scanner = new HeaderScanner(segment, 0, LengthOf(segment), stackalloc byte[HeaderScanner.WindowSize]);
        long? timestamp = null;
        while (scanner.MoveNext() && scanner.Header.BaseOffset.Value < epoch)
        {
            timestamp = scanner.Header.MaxTimestamp;
        }

        segment.Close();
        return timestamp;
    }

    private static List<EpochStart> ReadEpochs(DirectoryState state, PartitionDirectory directory)
    {
        try
        {
            return LeaderEpochCheckpointFile.TryRead(state.FileSystem, directory.Combine(LogFileNames.LeaderEpochCheckpoint)) ?? [];
        }
        catch (CorruptFileException)
        {
            return [];
        }
    }

    private static IEnumerable<Offset> ListSegments(DirectoryState state, PartitionDirectory directory)
    {
        foreach (var entry in state.FileSystem.List(directory.Path))
        {
            if (LogFileNames.TryParseSegment(entry.Name, LogFileNames.LogSuffix, out var baseOffset))
            {
                yield return baseOffset;
            }
        }
    }

    private static long LengthOf(LogFile segment)
    {
        var file = segment.Acquire();
        try
        {
            return file.Length;
        }
        finally
        {
            segment.Release();
        }
    }
}

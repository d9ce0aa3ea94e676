using System.Buffers;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Commits;

/// <summary>Puts the bytes that a crash left in the commit files back into their segments, before the logs are opened. To do it twice does no harm.</summary>
internal static class CommitReplay
{
    /// <summary>Replays, syncs the segments, and removes the commit files. Throws <see cref="IOException"/>; the files stay then.</summary>
    /// <param name="wasCleanShutdown">Then files that are there are stale: somebody who does not know them has had the directory since they were written.</param>
    /// <param name="warn">Receives a message about stale or damaged files.</param>
    /// <param name="committedEnds">Receives the offset that each log with entries must reach after its recovery.</param>
    /// <returns>Bytes that were missing in the segments.</returns>
    public static long Run(
        DirectoryState state, bool wasCleanShutdown, Action<string> warn, Dictionary<TopicPartition, Offset>? committedEnds = null)
    {
        var files = Read(state);

        // Without a power failure, the segments have everything that the commit files held.
        var lostPower = files.Count > 0 && BootIdFile.HasChanged(state);
        var isDamaged = !wasCleanShutdown && ReportDamage(files, lostPower, warn);
        var segments = wasCleanShutdown ? [] : FindSegments(state, files.SelectMany(static file => file.Scan.Entries));
        var restored = 0L;
        if (segments.Exists(static segment => segment.Missing.Count > 0) && IsStale(state, files[^1].Scan.Generation, segments))
        {
            warn($"Discarded the commit log in {state.Path}: an older version has used the directory since it was written");

            // A version that has run since then would have stored the new boot id, so the guard itself may have been lost.
            isDamaged = true;
        }
        else
        {
            // A lost block may have cancelled the entries before it.
            var valid = isDamaged
                ? segments.FindAll(segment => !IsContradicted(state, segment) && !WasCompacted(segment, lostPower))
                : segments;
            restored = Restore(state, valid);
            FindEnds(valid, committedEnds ?? []);
        }

        if (isDamaged && lostPower)
        {
            LossMarker.Write(state);
        }

        segments.ForEach(static segment => segment.File.Close());
        files.ForEach(file => Delete(state, file));
        return restored;
    }

    /// <summary>Returns whether a node ran after the last clean shutdown, which removes the guard in every version.</summary>
    public static bool ShowsCrash(DirectoryState state) => CommitGuard.SyncedLength(state, 0) + CommitGuard.SyncedLength(state, 1) > 0;

    private static void Delete(DirectoryState state, Found found)
    {
        CommitGuard.ForgetLength(state, found.Index);
        if (!state.FileSystem.FileExists(found.Path))
        {
            return;
        }

        using (var file = state.FileSystem.Open(found.Path, FileOpenMode.Existing))
        {
            if (file.Length >= CommitBlock.Alignment)
            {
                CommitFile.Invalidate(state, found.Index, file, long.MaxValue);
            }
        }

        state.FileSystem.DeleteFile(found.Path);
    }

    /// <returns>The older one first.</returns>
    private static List<Found> Read(DirectoryState state)
    {
        List<Found> files = [];
        for (var index = 0; index < 2; index++)
        {
            var (path, syncedLength) = (CommitFile.PathOf(state, index), CommitGuard.SyncedLength(state, index));
            if (syncedLength > 0 || state.FileSystem.FileExists(path))
            {
                files.Add(new Found(index, path, CommitFileScan.Of(AtomicFile.TryRead(state.FileSystem, path), syncedLength)));
            }
        }

        return [.. files.OrderBy(static file => file.Scan.Generation)];
    }

    private static bool ReportDamage(List<Found> files, bool lostPower, Action<string> warn)
    {
        var isDamaged = false;
        foreach (var (_, path, scan) in files)
        {
            if (scan.CorrectedBlocks > 0)
            {
                warn($"Corrected a flipped bit in {path}; no record was lost. Check the disk.");
            }

            var wasComplete = scan.Generation < files[^1].Scan.Generation;
            if ((scan.Damage ?? (scan.HasInvalidEnd && wasComplete ? "its last block is invalid" : null)) is { } damage)
            {
                isDamaged = true;
                var effect = lostPower ? "The logs in this directory may have lost acknowledged records" : "No record was lost";
                warn($"{path} is damaged: {damage}. {effect}. Check the disk.");
            }
        }

        return isDamaged;
    }

    private static bool IsContradicted(DirectoryState state, ReplayedSegment segment) =>
        segment.Missing is [var first, ..] && UnguardedCommits.IsContradicted(state, segment.Directory, segment.File, first);

    private static bool WasCompacted(ReplayedSegment segment, bool lostPower) =>
        segment.Missing is [var first, ..] && UnguardedCommits.IsPastCompactedEnd(segment.File, first, lostPower);

    private static void FindEnds(List<ReplayedSegment> segments, Dictionary<TopicPartition, Offset> ends)
    {
        foreach (var last in segments.Select(static segment => segment.Last))
        {
            _ = LogFileNames.TryParseDirectory(last.Partition, out var partition);
            for (var rest = last.Bytes.Span; BatchHeader.TryRead(rest, out var header) && header.Size <= rest.Length;)
            {
                ends[partition] = header.NextOffset;
                rest = rest[header.Size..];
            }
        }
    }

    private static bool IsStale(DirectoryState state, long generation, List<ReplayedSegment> segments) =>
        generation >= CommitGuard.FirstGeneration
            ? !CommitGuard.Exists(state)
            : UnguardedCommits.PrecedeLastStart(state) || segments.Exists(segment => IsContradicted(state, segment));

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
                    List<CommitEntry> missing = [.. ofSegment.Where(entry => !Contains(segment, entry))];
                    segments.Add(new ReplayedSegment(directory, segment, missing, ofSegment.Last()));
                }
            }
        }

        return segments;
    }

    /// <summary>Writes nothing where the bytes are there, as after a crash of the process alone: that needs no room, and leaves no more to sync.</summary>
    private static long Restore(DirectoryState state, List<ReplayedSegment> segments)
    {
        var restored = 0L;
        foreach (var (_, file, missing, _) in segments)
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

    private sealed record ReplayedSegment(PartitionDirectory Directory, LogFile File, List<CommitEntry> Missing, CommitEntry Last);

    private sealed record Found(int Index, string Path, CommitFileScan Scan);
}

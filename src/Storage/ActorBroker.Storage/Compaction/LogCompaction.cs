using ActorBroker.Model;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Compaction;

/// <summary>Knows how far a log is compacted, says when it should be again, and puts what a <see cref="CompactionJob"/> made into the log. At most one job at a
/// time.</summary>
internal sealed class LogCompaction(
    DirectoryState state, PartitionDirectory directory, PublishedLog published, LogSegments segments, ProducerState producers, LogFlusher flusher, Offset firstDirtyOffset)
{
    private long firstDirtyOffset = firstDirtyOffset.Value;
    private CompactionJob? running;
    private string? problem;
    private int resets;

    /// <inheritdoc cref="Segments.TombstoneWatermark"/>
    public Offset TombstoneWatermark => segments.Tombstones.Value;

    /// <summary>Gets the number of times that the log was emptied. Any thread.</summary>
    public int Resets => Volatile.Read(ref resets);

    /// <summary>Everything below was compacted before. Any thread.</summary>
    public Offset FirstDirtyOffset => new(Volatile.Read(ref firstDirtyOffset));

    /// <summary>Why the log is not compacted any more until restart; null when nothing is wrong. Any thread.</summary>
    public string? Problem => Volatile.Read(ref problem);

    /// <summary>Gets whether a closed segment may not have been compacted yet. Any thread.</summary>
    public bool HasDirtySegments => published.View is { SegmentCount: > 1 } view && FirstDirtyOffset != view.ActiveSegmentBaseOffset;

    /// <summary>What a compaction would have to do now. Any thread; reads at most one batch header of each dirty segment.</summary>
    /// <param name="below">The offset from which records must stay as they are.</param>
    public CompactionEstimate Estimate(LogConfig config, long nowMs, long below = long.MaxValue)
    {
        var view = published.View;
        var content = view.Content;
        var firstDirty = FirstDirtyOffset;
        // A checkpoint from before a truncation or deletion says nothing.
        if (firstDirty < content.Segments[0].BaseOffset || firstDirty > content.LogEndOffset)
        {
            firstDirty = content.Segments[0].BaseOffset;
        }

        long clean = 0, dirty = 0;
        var end = firstDirty;
        var isOverdue = false;
        for (var i = 0; i < content.Segments.Length - 1; i++)
        {
            var segment = content.Segments[i];
            if (content.EndOf(i) <= firstDirty)
            {
                clean += segment.Size;
                continue;
            }
            if (content.EndOf(i) > view.LastStableOffset || content.EndOf(i).Value > below || IsTooYoung(segment, config, nowMs))
            {
                break;
            }

            isOverdue |= segment.Size > 0 && nowMs - AgedFrom(segment) > config.MaxCompactionLagMs;
            dirty += segment.Size;
            end = content.EndOf(i);
        }
        return new CompactionEstimate(firstDirty, end, clean, dirty, isOverdue);
    }

    /// <summary>Whether the log should be compacted now. Any thread.</summary>
    public bool IsWanted(LogConfig config, long nowMs, out CompactionEstimate estimate, long below = long.MaxValue)
    {
        estimate = default;
        if (!config.Compacts || Problem is not null || state.IsOffline || Volatile.Read(ref running) is not null)
        {
            return false;
        }

        estimate = Estimate(config, nowMs, below);
        return estimate.DirtyBytes > 0 && (estimate.IsOverdue || estimate.DirtyRatio >= config.MinCleanableDirtyRatio);
    }

    /// <summary>Null when there is nothing to compact or a job is under way.</summary>
    public CompactionJob? TryBegin(PartitionLog log, CompactionLimits limits, long nowMs)
    {
        if (running is not null || state.IsOffline || Problem is not null)
        {
            return null;
        }

        var estimate = limits.Finished is null ? Estimate(log.Config, nowMs, limits.Below) : default;
        if (limits.Finished is { } finished ? !QueueCompaction.IsWanted(published.View, finished, nowMs) : estimate.DirtyBytes == 0)
        {
            return null;
        }

        var job = new CompactionJob(log, estimate, limits, new ActiveProducers(producers.Table), nowMs);
        Volatile.Write(ref running, job);
        return job;
    }

    /// <summary>Puts the compacted segments into the place of those that they were made from. False when the log has changed in a way that does not allow
    /// it.</summary>
    public bool TryComplete(CompactionJob job)
    {
        if (state.IsOffline || !job.Replacements.TrueForAll(replacement => segments.AreInPlace(replacement.From)))
        {
            Abandon(job, problem: null);
            return false;
        }

        try
        {
            state.Guard(() => segments.Tombstones.RaiseTo(job.TombstonesRemovedBelow));
        }
        catch (DiskFullException)
        {
            Abandon(job, problem: null);
            throw;
        }

        Volatile.Write(ref running, null);
        state.Guard(() =>
        {
            lock (flusher.Gate)
            {
                flusher.ForgetCommits();
                foreach (var (from, to) in job.Replacements)
                {
                    segments.Replace(from, to);
                    // Snapshots belong to segments' starts.
                    var gone = from.Skip(1).Select(segment => segment.BaseOffset).ToHashSet();
                    producers.RemoveSnapshots(gone.Contains);
                }

                state.FileSystem.SyncDirectory(directory.Path);
            }
        });
        Volatile.Write(ref firstDirtyOffset, job.Result.EndOffset.Value);
        return true;
    }

    /// <summary>Ends a job whose segments do not get into the log.</summary>
    /// <param name="problem">Why the log is not to be compacted again; null to try again later.</param>
    public void Abandon(CompactionJob job, string? problem)
    {
        job.Discard();
        Volatile.Write(ref this.problem, job.Log.Config.MaxDecompressedMessageBytes > job.MaxRecordBytes ? null : problem);
        Volatile.Write(ref running, null);
    }

    /// <summary>Allows another attempt after a failure.</summary>
    public void Resume() => Volatile.Write(ref problem, null);

    /// <summary>What was compacted from the offset on is no longer in the log.</summary>
    public void MoveBackTo(Offset offset)
    {
        Resume();
        Volatile.Write(ref firstDirtyOffset, Math.Min(firstDirtyOffset, offset.Value));
        if (offset == Offset.Zero)
        {
            Interlocked.Increment(ref resets);
        }
    }

    /// <summary>A segment for what a job keeps, under a name that shows that it is not finished. Any thread.</summary>
    public Segment NewSegment(Offset baseOffset)
    {
        var segment = new Segment(state.Handles, directory, baseOffset, suffix: LogFileNames.CleanedFileSuffix) { CreatedMs = state.WallClockMs };
        // Left over by an attempt before.
        foreach (var file in segment.Files)
        {
            state.FileSystem.DeleteFile(file.Path);
        }

        return segment;
    }

    private static bool IsTooYoung(Segment segment, LogConfig config, long nowMs)
    {
        if (config.MinCompactionLagMs <= 0)
        {
            return false;
        }

        var newest = segment.MaxTimestamp >= 0 ? segment.MaxTimestamp : segment.LastWriteMs;
        return newest > nowMs - config.MinCompactionLagMs;
    }

    private static long AgedFrom(Segment segment) => segment.FirstTimestamp >= 0 ? segment.FirstTimestamp : segment.CreatedMs;
}

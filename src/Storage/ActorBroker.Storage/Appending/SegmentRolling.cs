using ActorBroker.Model;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage.Appending;

/// <summary>Closes the active segment of a log when its time is over or there is no room in it, and begins the next one.</summary>
/// <param name="partition">Decides which part of segment.jitter.ms each segment gets.</param>
internal sealed class SegmentRolling(DirectoryState state, TopicIdPartition partition, LogSegments segments, LogBounds offsets, ProducerState producers)
{
    /// <summary>Whether an append of <paramref name="size"/> bytes needs a new segment.</summary>
    /// <param name="waiting">Bytes that are to be written to the active segment before it.</param>
    /// <param name="endOffset">The offset behind those.</param>
    /// <param name="maxTimestamp">The append's.</param>
    public bool IsDue(int size, int waiting, Offset endOffset, long maxTimestamp, LogConfig config, long nowMs)
    {
        var active = segments.Active;
        var used = (long)active.Size + waiting;
        if (used == 0)
        {
            return false;
        }

        return used + size > config.SegmentBytes
            || active.OffsetIndex.SizeInBytes + SparseIndex.OffsetEntrySize > config.SegmentIndexBytes
            || active.TimeIndex.SizeInBytes + SparseIndex.TimeEntrySize > config.SegmentIndexBytes
            || !active.CanHold(endOffset + size)
            || IsOld(maxTimestamp, config, nowMs);
    }

    /// <summary>Whether the active segment's time is over: counted in record timestamps when there are some, so that a replayed history rolls as the original
    /// did.</summary>
    public bool IsOld(long maxTimestamp, LogConfig config, long nowMs)
    {
        var active = segments.Active;
        var first = active.FirstTimestamp;
        var age = first >= 0 && maxTimestamp >= 0 ? maxTimestamp - first : nowMs - active.CreatedMs;
        var segmentMs = config.Compacts ? Math.Min(config.SegmentMs, config.MaxCompactionLagMs) : config.SegmentMs;
        return age > segmentMs - Jitter(active, config);
    }

    /// <summary>Begins a segment, which is to start with a batch at <paramref name="baseOffset"/>. An active one that is empty gives way to it.</summary>
    public void RollTo(Offset baseOffset)
    {
        if (segments.Active.Size > 0)
        {
            Close(baseOffset);
        }
        else if (segments.Active.BaseOffset != baseOffset)
        {
            segments.BeginInstead(baseOffset);
        }
    }

    /// <summary>Begins a segment at the log end; nothing happens when the active one is empty. A full disk is passed on; other errors take the directory
    /// offline.</summary>
    /// <returns>Whether there is a new one.</returns>
    public bool Roll()
    {
        if (segments.Active.Size == 0)
        {
            return false;
        }

        state.Guard(() => Close(offsets.End));
        return true;
    }

    /// <summary>As <see cref="Roll"/>, but false also when the disk has no room for another segment: what makes room must not need some first.</summary>
    public bool TryRoll()
    {
        try
        {
            return Roll();
        }
        catch (DiskFullException)
        {
            return false;
        }
    }

    private void Close(Offset nextBaseOffset)
    {
        segments.Active.CompleteIndexes();
        producers.WriteSnapshot(nextBaseOffset);
        segments.Begin(nextBaseOffset);
    }

    /// <summary>The same for a segment each time it is asked for, and different for different ones.</summary>
    private long Jitter(Segment segment, LogConfig config)
    {
        if (config.SegmentJitterMs <= 0)
        {
            return 0;
        }

        var hash = (ulong)(segment.BaseOffset.Value ^ partition.Partition ^ ((long)partition.TopicId.GetHashCode() << 32)) * 0x9E3779B97F4A7C15;
        return (long)((hash >> 1) % (ulong)Math.Min(config.SegmentJitterMs, config.SegmentMs));
    }
}

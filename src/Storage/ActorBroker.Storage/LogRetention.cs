using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Appending;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Epochs;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Producers;
using ActorBroker.Storage.Reading;
using ActorBroker.Storage.Segments;

namespace ActorBroker.Storage;

/// <param name="Segments">Segments that were deleted.</param>
/// <param name="Bytes">Their bytes.</param>
/// <param name="LogStartOffset">The log start afterwards.</param>
public readonly record struct RetentionResult(int Segments, long Bytes, Offset LogStartOffset);

/// <summary>The limits on the local part of a tiered log; -1 means no limit.</summary>
/// <param name="CopiedEnd">The offset below which all records are in the remote store.</param>
/// <param name="MayRoll">Whether to close an active segment that exceeds the limits, so that it can be copied.</param>
internal readonly record struct LocalRetention(long Ms, long Bytes, Offset CopiedEnd, bool MayRoll);

/// <summary>Takes the oldest segments out of a log by retention.ms, retention.bytes and the log start offset: whole segments only, and never what the high
/// watermark has not passed.</summary>
internal sealed class LogRetention(
    DirectoryState state, LogSegments segments, LogBounds offsets, SegmentRolling rolling, EpochHistory epochs, ProducerState producers)
{
    private Offset FirstLocalOffset => Offset.Max(offsets.Start, segments.BaseOffset);

    public RetentionResult Apply(LogConfig config, long nowMs)
    {
        if (segments.Active.Size > 0 && rolling.IsOld(nowMs, config, nowMs))
        {
            _ = rolling.TryRoll();
        }

        var count = CountExpired(config, nowMs, isLocal: false);
        // The log always has an active segment.
        if (count == segments.All.Length && !rolling.TryRoll())
        {
            count--;
        }

        if (count == 0)
        {
            return new RetentionResult(0, 0, offsets.Start);
        }

        var bytes = RemoveOldest(count);
        offsets.RaiseStart(segments.BaseOffset);
        segments.DropExpiredPrefix();
        epochs.TruncateFromStart(offsets.Start);
        return new RetentionResult(count, bytes, offsets.Start);
    }

    /// <summary>Deletes the copied segments that exceed the limits, without moving the log start offset.</summary>
    public void ApplyLocal(LocalRetention limits, long nowMs)
    {
        var config = new LogConfig { CleanupPolicy = CleanupPolicy.Delete, RetentionMs = limits.Ms, RetentionBytes = limits.Bytes };
        var count = CountExpired(config, nowMs, isLocal: true);
        // While older segments wait for their copies, a roll would only add small segments.
        var mayRoll = limits.MayRoll && segments.Active.BaseOffset <= Offset.Max(limits.CopiedEnd, FirstLocalOffset);
        if (count == segments.All.Length && !(mayRoll && rolling.TryRoll()))
        {
            count--;
        }

        while (count > 0 && segments.All[count].BaseOffset > limits.CopiedEnd)
        {
            count--;
        }

        if (count > 0 && segments.All[count].BaseOffset is var localStart && localStart > offsets.Start)
        {
            StorePrefix(localStart);
            RemoveOldest(count);
        }
    }

    private void StorePrefix(Offset localStart)
    {
        try
        {
            state.Guard(() => segments.Prefix.Write(
                new RemotePrefix(offsets.Start, localStart, epochs.Cache.TruncateFromEnd(localStart), producers.SnapshotAt(localStart))));
        }
        catch (DiskFullException) when (segments.Prefix.Exists)
        {
            // The deletion frees the space. The older file preserves the log start, and Kafka's files have the rest.
        }
    }

    private long RemoveOldest(int count)
    {
        Invariant.Check(segments.All[count].BaseOffset <= offsets.HighWatermark);
        var bytes = segments.All.Take(count).Sum(segment => (long)segment.Size);
        state.Guard(() =>
        {
            segments.RemoveOldest(count);
            producers.RemoveSnapshots(offset => offset < segments.BaseOffset);
        });
        return bytes;
    }

    /// <param name="isLocal">
    /// Whether the records remain in the remote store. A segment then also expires by its last write, so that a timestamp in the future
    /// cannot keep it and all later segments on the disk (KAFKA-20609).
    /// </param>
    private int CountExpired(LogConfig config, long nowMs, bool isLocal)
    {
        var all = segments.All;
        var deletes = config.DeletesOldSegments;
        var excess = deletes && config.RetentionBytes >= 0 ? all.Sum(segment => (long)segment.Size) - config.RetentionBytes : 0;
        var count = 0;
        for (; count < all.Length; count++)
        {
            var segment = all[count];
            var isActive = count == all.Length - 1;
            var end = isActive ? offsets.End : all[count + 1].BaseOffset;
            if (end > offsets.HighWatermark || (isActive && segment.Size == 0))
            {
                break;
            }

            // The metadata journal keeps its active segment, which holds the space that is allocated for it.
            var isBelowStart = end <= offsets.Start && (!isActive || (state.IsFull && !config.UsesReserve));
            var isTooMuch = excess - segment.Size >= 0 && excess > 0;
            var isStale = isLocal && config.RetentionMs >= 0 && nowMs - segment.LastWriteMs > config.RetentionMs;
            var isHeld = end.Value > config.HeldFrom;
            var mayDelete = deletes && end.Value <= config.RequiredFrom;
            if (!isBelowStart && !(mayDelete && (isTooMuch || isStale || (!isHeld && IsExpired(segment, config, nowMs)))))
            {
                break;
            }

            excess -= segment.Size;
        }
        return count;
    }

    private static bool IsExpired(Segment segment, LogConfig config, long nowMs)
    {
        if (config.RetentionMs < 0)
        {
            return false;
        }

        // The batches are read only once the time index claims that the segment has expired.
        return IsTooOld(segment.MaxTimestamp) && IsTooOld(segment.VerifyMaxTimestamp());

        bool IsTooOld(long newest) => nowMs - (newest >= 0 ? newest : segment.LastWriteMs) > config.RetentionMs;
    }
}

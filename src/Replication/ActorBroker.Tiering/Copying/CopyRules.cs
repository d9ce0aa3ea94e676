using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Tiering.Copying;

/// <summary>Decides what a leader uploads and discards. It has no state, so a new leader continues from the catalog.</summary>
internal static class CopyRules
{
    /// <summary>
    /// Returns the next truncation or expiry; null if there is none. The caller raises the replicas' log start offset before it
    /// sends an <see cref="ExpireRemoteLog"/>.
    /// </summary>
    public static RemoteLogCommand? NextCleanup(LeaderLog log, long nowMs)
    {
        var remote = log.Remote;
        if (FindDivergence(log) is { } divergence)
        {
            return new TruncateRemoteLog(log.Fence, divergence);
        }

        if (remote.Started is { } upload
            && (upload.LeaderEpoch != log.LeaderEpoch || !log.IsCopying || upload.EndOffset <= log.StartOffset))
        {
            return new TruncateRemoteLog(log.Fence, remote.EndOffset);
        }

        if (remote.Finished.Min is not { } oldest || remote.StartOffset > log.HighWatermark)
        {
            return null;
        }

        var start = FindRetainedStart(log, nowMs);
        return start > Offset.Min(log.StartOffset, remote.StartOffset) || start >= oldest.EndOffset
            ? new ExpireRemoteLog(log.Fence, start)
            : null;
    }

    /// <summary>
    /// Returns the segment to upload; null if none is due. A retry returns <see cref="RemoteLog.Started"/>, so that an outage of the
    /// store does not grow the catalog.
    /// </summary>
    /// <param name="id">The id for a new upload.</param>
    public static RemoteSegment? NextCopy(LeaderLog log, long nowMs, Guid id)
    {
        if (DueSegments(log, nowMs).FirstOrDefault() is not { } next || FindDivergence(log) is not null)
        {
            return null;
        }

        if (log.Remote.Started is { } retry && retry.LeaderEpoch == log.LeaderEpoch
            && (retry.BaseOffset, retry.EndOffset, retry.SizeBytes) == (next.BaseOffset, next.EndOffset, next.SizeBytes))
        {
            return retry;
        }

        var epochs = log.Epochs.TruncateFromStart(next.BaseOffset).TruncateFromEnd(next.EndOffset).Entries.ToArray()
            .Select(static entry => new RemoteEpoch(entry.Epoch, entry.StartOffset));
        return new RemoteSegment(id, next.BaseOffset, next.EndOffset, next.SizeBytes, next.TimestampMs, log.LeaderEpoch, [.. epochs])
        {
            OverlapBytes = next.SizeBytes - next.NewBytes,
        };
    }

    /// <summary>Returns the stable segments that have reached either copy lag (KIP-1241), oldest first.</summary>
    public static IEnumerable<UncopiedSegment> DueSegments(LeaderLog log, long nowMs)
    {
        var config = log.Config;
        var lagMs = config.RemoteCopyLagMs < 0 ? config.LocalRetentionMs : config.RemoteCopyLagMs;
        var lagBytes = config.RemoteCopyLagBytes < 0 ? config.LocalRetentionBytes : config.RemoteCopyLagBytes;
        var newerBytes = log.UncopiedBytes;
        foreach (var segment in log.Uncopied)
        {
            newerBytes -= segment.NewBytes;

            // A timestamp in the future must not hold back every later segment.
            var isOld = lagMs >= 0 && (nowMs - segment.TimestampMs >= lagMs || segment.TimestampMs > nowMs);
            if (!log.IsCopying || segment.EndOffset > log.LastStableOffset || !(isOld || (lagBytes >= 0 && newerBytes >= lagBytes)))
            {
                yield break;
            }

            yield return segment;
        }
    }

    /// <summary>Returns the first remote offset that is not in the leader's history, as after an unclean election, or null.</summary>
    private static Offset? FindDivergence(LeaderLog log)
    {
        if (log.Remote.Finished.Max is not { } newest || !Differs(log, newest, newest.EndOffset - 1))
        {
            return null;
        }

        var start = Offset.Max(log.StartOffset, log.Remote.StartOffset);
        var ownBoundaries = log.Epochs.Entries.ToArray().Select(static entry => entry.StartOffset).Append(log.EndOffset);
        var matchedEnd = start;
        foreach (var segment in log.Remote.From(start))
        {
            var first = Offset.Max(start, segment.BaseOffset);
            var difference = ownBoundaries.Concat(segment.Epochs.Select(static entry => entry.StartOffset)).Append(first)
                .Where(offset => offset >= first && offset < segment.EndOffset && Differs(log, segment, offset))
                .Min(static offset => (Offset?)offset);
            if (difference is { } end)
            {
                return LacksEpoch(log, segment, end - 1) ? Offset.Min(end, Offset.Max(first, matchedEnd)) : end;
            }

            matchedEnd = segment.EndOffset;
        }

        return null;
    }

    /// <summary>
    /// A copy has no epochs for records that were deleted before its upload. An unclean leader that missed the deletion may have
    /// other records at these offsets, which the copy must not hide.
    /// </summary>
    private static bool LacksEpoch(LeaderLog log, RemoteSegment segment, Offset offset) =>
        segment.EpochAt(offset) == LeaderEpoch.Unknown && log.Epochs.EpochOf(offset) != LeaderEpoch.Unknown;

    /// <summary>An unknown epoch proves nothing, and must not cost the only copy of a record.</summary>
    private static bool Differs(LeaderLog log, RemoteSegment segment, Offset offset)
    {
        var (own, stored) = (log.Epochs.EpochOf(offset), segment.EpochAt(offset));
        return offset >= log.EndOffset || (own != stored && own != LeaderEpoch.Unknown && stored != LeaderEpoch.Unknown);
    }

    /// <summary>Applies <c>retention.ms</c> and <c>retention.bytes</c> to the finished copies and the local segments after them.</summary>
    private static Offset FindRetainedStart(LeaderLog log, long nowMs)
    {
        var (config, start) = (log.Config, Offset.Max(log.StartOffset, log.Remote.StartOffset));
        if (log.IsMirror || !config.CleanupPolicy.HasFlag(CleanupPolicy.Delete))
        {
            return start;
        }

        var excess = config.RetentionBytes < 0 ? 0 : log.Remote.SizeBytes + log.UncopiedBytes - config.RetentionBytes;
        var segments = log.Remote.Finished.Select(static copy => (copy.EndOffset, RemoteLog.CountedBytes(copy), copy.MaxTimestampMs))
            .Concat(log.Uncopied.Select(static local => (local.EndOffset, local.NewBytes, local.TimestampMs)));
        foreach (var (end, bytes, timestampMs) in segments)
        {
            var isOld = config.RetentionMs >= 0 && nowMs - timestampMs > config.RetentionMs && end.Value <= log.HeldFrom;
            var isExpired = isOld || (excess > 0 && excess >= bytes);
            if (end > start && (!isExpired || end > log.HighWatermark || end.Value > log.RequiredFrom))
            {
                break;
            }

            (start, excess) = (Offset.Max(start, end), excess - bytes);
        }

        return start;
    }
}

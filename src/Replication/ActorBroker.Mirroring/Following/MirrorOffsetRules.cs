using ActorBroker.Metadata;
using CommittedOffset = ActorBroker.Client.CommittedOffset;
using OffsetAndMetadata = ActorBroker.Client.OffsetAndMetadata;

namespace ActorBroker.Mirroring.Following;

/// <summary>Decides whether a source group's offset replaces the local one.</summary>
internal static class MirrorOffsetRules
{
    /// <summary>Returns whether a partition accepts copied offsets. The source's offsets mean nothing once the logs diverge.</summary>
    public static bool Accepts(MirrorTopic? mirror, int partition) =>
        mirror?.PartitionOf(partition).StopReason is MirrorStopReason.None or MirrorStopReason.RetentionGap or MirrorStopReason.InvalidBatch
        && mirror.State is MirrorState.Mirroring or MirrorState.Promoting;

    /// <summary>Limits an offset to the mirror's log, and drops its leader epoch, which is valid only at the source.</summary>
    public static OffsetAndMetadata Translate(CommittedOffset source, long startOffset, long endOffset) =>
        new(Math.Max(startOffset, Math.Min(source.Offset, endOffset)), Metadata: source.Metadata ?? "");

    /// <summary>
    /// Returns whether a local offset is the progress of consumers that have moved here, which the link must not undo. Copies have no
    /// leader epoch. A commit from before a truncation may refer to records that were replaced.
    /// </summary>
    public static bool IsLocalProgress(CommittedOffset local, MirrorPartition partition, bool hadMembers) =>
        local.LeaderEpoch >= partition.TruncateEpoch && (local.LeaderEpoch >= 0 || hadMembers);
}

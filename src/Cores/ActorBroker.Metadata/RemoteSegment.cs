using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>The life cycle of a segment in the object store. The numbers are stored.</summary>
internal enum RemoteSegmentState : sbyte
{
    /// <summary>A leader may be writing the objects. They are neither read nor counted.</summary>
    Started = 0,

    /// <summary>All objects are stored and checked.</summary>
    Finished = 1,

    /// <summary>The objects are no longer needed, but may still exist.</summary>
    Deleting = 2,
}

/// <summary>The first offset that was written in a leader epoch.</summary>
internal readonly record struct RemoteEpoch(LeaderEpoch Epoch, Offset StartOffset);

/// <summary>The copy of a log segment in the object store.</summary>
/// <param name="Id">Part of the object names, so that no copy overwrites another.</param>
/// <param name="EndOffset">The offset after the last valid record.</param>
/// <param name="SizeBytes">The size of the segment's record batches.</param>
/// <param name="MaxTimestampMs">The largest record timestamp, or the time of the last write if no record has one.</param>
/// <param name="LeaderEpoch">The epoch of the leader that uploaded the segment.</param>
/// <param name="Epochs">The epochs of the records, in ascending order. The first may start below the base offset.</param>
internal sealed record RemoteSegment(
    Guid Id,
    Offset BaseOffset,
    Offset EndOffset,
    long SizeBytes,
    long MaxTimestampMs,
    LeaderEpoch LeaderEpoch,
    ImmutableArray<RemoteEpoch> Epochs)
{
    public RemoteSegmentState State { get; init; }

    /// <summary>Gets the leading bytes that earlier copies also hold, because replicas roll at different offsets.</summary>
    public long OverlapBytes { get; init; }

    /// <summary>Gets whether the objects continue past <see cref="EndOffset"/> with records that the log has since lost.</summary>
    public bool IsTruncated { get; init; }

    public LeaderEpoch EpochAt(Offset offset) =>
        Epochs.LastOrDefault(entry => entry.StartOffset <= offset, new RemoteEpoch(LeaderEpoch.Unknown, offset)).Epoch;
}

using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Epochs;

namespace ActorBroker.Tiering.Copying;

/// <summary>A closed local segment that ends after both the remote log and the log start offset.</summary>
/// <param name="NewBytes">The bytes after the end of the remote log.</param>
/// <param name="TimestampMs">The time from which the segment's age counts.</param>
internal sealed record UncopiedSegment(Offset BaseOffset, Offset EndOffset, long SizeBytes, long NewBytes, long TimestampMs);

/// <summary>Both tiers of a partition, as its leader sees them at one moment.</summary>
internal sealed record LeaderLog(TopicIdPartition Partition, LeaderEpoch LeaderEpoch, TopicConfig Config, RemoteLog Remote)
{
    public required Offset StartOffset { get; init; }

    public required Offset LastStableOffset { get; init; }

    public required Offset HighWatermark { get; init; }

    public required Offset EndOffset { get; init; }

    public required LeaderEpochCache Epochs { get; init; }

    /// <summary>Gets the segments that remain to be copied, oldest first.</summary>
    public required IReadOnlyList<UncopiedSegment> Uncopied { get; init; }

    /// <summary>Gets the bytes of the active segment after the end of the remote log.</summary>
    public required long ActiveBytes { get; init; }

    /// <summary>Gets whether the log start offset follows a source cluster instead of the topic's retention.</summary>
    public bool IsMirror { get; init; }

    /// <summary>Gets the offset from which records do not expire by age.</summary>
    public long HeldFrom { get; init; } = long.MaxValue;

    /// <summary>Gets the offset from which records must expire neither by age nor by size.</summary>
    public long RequiredFrom { get; init; } = long.MaxValue;

    public bool IsCopying => Config is { RemoteStorageEnable: true, RemoteLogCopyDisable: false, IsCompacted: false };

    public long UncopiedBytes => Uncopied.Sum(static segment => segment.NewBytes) + ActiveBytes;

    public RemoteLogFence Fence => new(Partition, LeaderEpoch, Remote.Revision);
}

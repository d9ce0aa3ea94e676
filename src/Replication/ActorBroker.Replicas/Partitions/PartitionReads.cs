using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

/// <summary>Up to where a reader may see.</summary>
public enum ReadIsolation
{
    /// <summary>What all in-sync replicas hold: consumers.</summary>
    HighWatermark,

    /// <summary>What is decided: read_committed consumers.</summary>
    Committed,

    /// <summary>Everything: replicas.</summary>
    LogEnd,
}

/// <summary>What a read found.</summary>
/// <param name="Records">Empty on an error. The reader must release them, or hand them to a response that does.</param>
/// <param name="Diverging">Where the log of the epoch that the reader last fetched ended, when it diverges from this one; else null.</param>
/// <param name="Aborted">The aborted transactions among the records; null unless the reader reads committed only.</param>
public readonly record struct PartitionRead(
    ReplicaError Error,
    Offset HighWatermark,
    Offset LastStableOffset,
    Offset LogStartOffset,
    FetchedBatches Records,
    (LeaderEpoch Epoch, Offset EndOffset)? Diverging = null,
    IReadOnlyList<AbortedRange>? Aborted = null)
{
    /// <summary>Gets whether the records, or the error, come from the remote store.</summary>
    internal bool IsRemote { get; init; }

    /// <summary>Gets a task that completes when a read without records is worth repeating; null unless they are being loaded.</summary>
    internal Task? Pending { get; init; }

    /// <summary>Gets the size of the first local batch if it exceeded the limit of the read; otherwise 0.</summary>
    internal int OversizedBatchBytes { get; init; }

    /// <inheritdoc cref="Storage.Reading.ReadResult.AvailableBytes"/>
    internal int AvailableBytes { get; init; }

    public static PartitionRead Failed(ReplicaError error) => new(error, Offset.Unknown, Offset.Unknown, Offset.Unknown, default);
}

/// <summary>An aborted transaction: its producer, and where it began.</summary>
public readonly record struct AbortedRange(ProducerId ProducerId, Offset FirstOffset);

/// <summary>The answer to a search for an offset; all -1 when there is none.</summary>
public readonly record struct FoundOffset(long TimestampMs, Offset Offset, LeaderEpoch LeaderEpoch)
{
    public static FoundOffset None => new(-1, Offset.Unknown, LeaderEpoch.Unknown);
}

/// <summary>What came of a deletion of records.</summary>
public readonly record struct DeletedRecords(ReplicaError Error, Offset LowWatermark);

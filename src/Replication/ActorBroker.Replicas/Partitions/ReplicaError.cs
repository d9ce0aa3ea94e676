namespace ActorBroker.Replicas.Partitions;

/// <summary>Why a replica, or this node for it, does not do what it is asked.</summary>
public enum ReplicaError
{
    None,

    /// <summary>The replica is not open here, or does not lead the partition, or not in the epoch that was asked for.</summary>
    NotLeader,

    /// <summary>There is no replica here yet.</summary>
    NoReplica,

    /// <summary>The replica, or its log directory, failed, and is offline until the node is restarted.</summary>
    Offline,

    /// <summary>The disk has no room; nothing was written.</summary>
    DiskFull,

    /// <summary>The log cannot be read there. Of damage the replica was told: another one may have what belongs there.</summary>
    Unreadable,

    /// <summary>Fewer replicas are in sync than the topic wants for a write; nothing was written.</summary>
    NotEnoughReplicas,

    /// <summary>It was written, but since then too few replicas are in sync. It may still be committed.</summary>
    NotEnoughReplicasAfterAppend,

    /// <summary>The producer's batch does not follow its last one.</summary>
    OutOfOrderSequence,

    /// <summary>A newer epoch of the producer has written.</summary>
    InvalidProducerEpoch,

    /// <summary>The producer has a transaction open, and the batch is outside it; or the batch is of a transaction that was never said to reach the partition.</summary>
    InvalidTransactionState,

    /// <summary>The marker is of a transaction coordinator that was replaced.</summary>
    TransactionCoordinatorFenced,

    /// <summary>The batches are larger than a segment may be.</summary>
    TooLargeForSegment,

    /// <summary>The bytes are not whole batches.</summary>
    InvalidBatches,

    /// <summary>The log does not reach to the offset, or begins after it.</summary>
    OffsetOutOfRange,

    /// <summary>The topic is only compacted: its records cannot be deleted by their offset.</summary>
    NotDeletable,

    /// <summary>The node has no such log directory.</summary>
    UnknownLogDirectory,

    /// <summary>The log directory gets no new replicas.</summary>
    CordonedLogDirectory,

    /// <summary>The topic is a mirror, which only its cluster link may change.</summary>
    ReadOnlyMirror,

    /// <summary>The topic's creator has reached its max_stored_bytes on this node; nothing was written.</summary>
    StorageLimit,
}

namespace ActorBroker.Model.Services;

/// <summary>The first partition of a topic that holds a service's state, as this node sees it.</summary>
/// <param name="Leader">The leader's node id, or -1.</param>
internal sealed record StatePartition(Guid TopicId, int PartitionCount, int Leader, int LeaderEpoch, IReadOnlyList<int> InSync)
{
    /// <summary>Gets the log end offset of this node's replica; null if the node has no in-sync replica.</summary>
    public long? LocalEndOffset { get; init; }

    /// <summary>Gets whether this node has a replica whose cleanup policy includes deletion.</summary>
    public bool HasRetention { get; init; }

    /// <summary>Gets the name of the cluster link that makes the topic read-only; null if the topic is writable.</summary>
    public string? MirrorLink { get; init; }
}

internal enum ConditionalAppendStatus
{
    /// <summary>Every in-sync replica has the batch.</summary>
    Committed,

    /// <summary>Nothing was written. A retry from a newer state may succeed.</summary>
    Rejected,

    /// <summary>The batch may be in the log, and may be committed later.</summary>
    Unknown,

    /// <summary>The log cannot store the batch.</summary>
    Failed,
}

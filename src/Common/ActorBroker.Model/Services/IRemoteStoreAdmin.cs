namespace ActorBroker.Model.Services;

/// <summary>The administration of a broker's remote store, without a reference to the tiering assembly.</summary>
internal interface IRemoteStoreAdmin
{
    /// <summary>Gets one sentence for each current problem of the store.</summary>
    IEnumerable<string> Problems { get; }

    /// <summary>Starts a restore or polls it. Returns when it has ended, or after a short wait.</summary>
    Task<TopicRestoreStatus> RestoreAsync(TopicRestoreArguments arguments);
}

/// <param name="Operation">Chosen by the client, which repeats the request until the restore has ended.</param>
/// <param name="Topic">The topic to restore; null to list the topics in the store.</param>
internal sealed record TopicRestoreArguments(Guid Operation, string? Topic)
{
    /// <summary>Gets whether the request only polls, and must not start the restore again.</summary>
    public bool IsPoll { get; init; }

    /// <summary>Gets the id of the stored topic, which is required if several have the name.</summary>
    public string? SourceId { get; init; }

    public short? ReplicationFactor { get; init; }

    /// <summary>Gets the settings that override the stored ones.</summary>
    public IReadOnlyDictionary<string, string>? Configs { get; init; }

    public bool DryRun { get; init; }
}

internal sealed record TopicRestoreStatus
{
    public bool IsDone { get; init; }

    public string? Error { get; init; }

    /// <summary>Gets the topics in the store, or the one that is being restored.</summary>
    public IReadOnlyList<StoredTopic> Sources { get; init; } = [];

    /// <summary>Gets the id of the new topic, once it exists.</summary>
    public string? TopicId { get; init; }

    public IReadOnlyList<RestoredPartition> Partitions { get; init; } = [];

    public long CopiedBytes { get; init; }

    public IReadOnlyList<string> Warnings { get; init; } = [];
}

internal sealed record StoredTopic(string Topic, string Id, string ClusterId, int Partitions);

internal sealed record RestoredPartition(int Partition, long StartOffset, long EndOffset, int Segments, long Bytes);

namespace ActorBroker.Services.Runtime.State;

/// <summary>A batch that the leader appends only if it leads the topic in the epoch, and its log ends at the offset.</summary>
internal sealed record ConditionalBatch(Guid TopicId, int LeaderEpoch, long Offset, byte[] Batch);

/// <summary>Describes a service's state topic.</summary>
internal sealed record StateTopicOptions(string Name, string ClientId)
{
    /// <summary>Gets the settings without which the topic can lose state.</summary>
    public IReadOnlyDictionary<string, string?> Required { get; init; } = ServiceTopics.Compacted;

    /// <summary>Gets further settings for a new topic.</summary>
    public IReadOnlyDictionary<string, string?> Initial { get; init; } = new Dictionary<string, string?>();

    public short Replicas { get; init; } = 3;

    /// <summary>Gets the largest batch; null for the broker's default.</summary>
    public int? MaxBatchBytes { get; init; }

    /// <summary>Gets the advice for a caller whose batch is too large.</summary>
    public string? SizeHint { get; init; }

    /// <summary>Gets whether the records of aborted transactions are skipped.</summary>
    public bool ReadsCommitted { get; init; }

    /// <summary>
    /// Gets whether the long poll applies its records itself, without a confirmed read. Editors then run concurrently,
    /// and <see cref="StateTopic{TState}.OnRead"/> is not called for those records.
    /// </summary>
    public bool AppliesPolls { get; init; }

    /// <summary>Gets whether the topic is read while its service is dormant.</summary>
    public bool ReadsMirror { get; init; }

    /// <summary>
    /// Gets the function that has another node call <see cref="StateTopic{TState}.ServeAppendAsync"/>. It returns that
    /// result, or null if the node is unavailable.
    /// </summary>
    public Func<int, ConditionalBatch, CancellationToken, Task<string?>>? ForwardAsync { get; init; }
}

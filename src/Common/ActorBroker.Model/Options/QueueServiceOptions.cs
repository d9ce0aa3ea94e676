namespace ActorBroker.Model.Options;

/// <summary>Queues, exchanges and bindings, for AMQP clients. The service is loaded at its first use.</summary>
internal sealed record QueueServiceOptions
{
    private const string HubGroupInfix = "-hub-";

    /// <summary>The topic that stores the definitions of queues, exchanges, bindings and policies.</summary>
    [NodeSetting("topic")]
    public string Topic { get; init; } = "_actorbroker-queues";

    /// <summary>The number of replicas of that topic and of each new durable queue. A smaller cluster uses all its brokers.</summary>
    [NodeSetting("replication-factor", Min = 1)]
    public short ReplicationFactor { get; init; } = 3;

    /// <summary>The maximum size of a message's body. A durable queue keeps the limit with which it was created.</summary>
    [NodeSetting("max-message-size", Min = 1024, Max = 48 << 20)]
    public int MaxMessageBytes { get; init; } = 16 << 20;

    /// <summary>The maximum number of queues in the cluster.</summary>
    [NodeSetting("max-queues", Min = 1)]
    public int MaxQueues { get; init; } = 50_000;

    /// <summary>The maximum number of exchanges in the cluster. It also limits the virtual hosts and the policies.</summary>
    [NodeSetting("max-exchanges", Min = 1)]
    public int MaxExchanges { get; init; } = 50_000;

    /// <summary>The maximum number of bindings in the cluster.</summary>
    [NodeSetting("max-bindings", Min = 1)]
    public int MaxBindings { get; init; } = 200_000;

    /// <summary>
    /// The number of messages that may wait for the stopped bindings between an exchange and a destination. Further ones are recorded
    /// as lost.
    /// </summary>
    [NodeSetting("max-held-messages", Min = 1)]
    internal int MaxHeldMessages { get; init; } = 1_000_000;

    /// <summary>The same limit for the size of their bodies.</summary>
    [NodeSetting("max-held-size", Min = 1)]
    internal long MaxHeldBytes { get; init; } = 1L << 30;

    /// <summary>The number of unacknowledged messages at which a queue pauses its deliveries.</summary>
    [NodeSetting("max-unacknowledged", Min = 1, Max = 1_000_000)]
    public int MaxUnacknowledged { get; init; } = 100_000;

    /// <summary>
    /// The number of gaps that higher priorities can leave in a durable queue's backlog, and that backups and cluster links still copy.
    /// </summary>
    [NodeSetting("priority-window", Min = 1, Max = 1_000_000)]
    public int PriorityWindow { get; init; } = 50_000;

    /// <summary>
    /// Whether a busy durable queue delivers without waiting for earlier acknowledgements to be stored. Consumers with a small prefetch
    /// are then faster, but a crash can flag up to 100 ms of unseen messages as redelivered.
    /// </summary>
    [NodeSetting("reserve-ahead")]
    public bool ReserveAhead { get; init; }

    /// <summary>The memory for the messages of a node's transient queues. Further messages are written to disk.</summary>
    [NodeSetting("max-transient-memory", Min = 1024)]
    public long MaxTransientBytes { get; init; } = 512L << 20;

    /// <summary>The disk space for the messages of a node's transient queues. At the limit, their publishers are blocked.</summary>
    [NodeSetting("max-transient-disk")]
    public long MaxTransientDiskBytes { get; init; } = 64L << 30;

    /// <summary>How long a publish or another operation is retried while its queue has no reachable leader.</summary>
    [NodeSetting("request-timeout", Min = 1000, Max = 3_600_000)]
    public int RequestTimeoutMs { get; init; } = 15_000;

    /// <summary>Gets the start of the names of the topics that store delayed messages.</summary>
    public string DelayTopicPrefix => $"{Topic}-delay-";

    /// <summary>Gets the start of the ids of the groups that store the positions of topic feeds.</summary>
    public string FeedGroupPrefix => $"{Topic}-feed-";

    /// <summary>Gets the prefix of the groups that store how far the readers of event hubs have come.</summary>
    internal string HubGroupPrefix => Topic + HubGroupInfix;

    /// <summary>Returns whether a group's offset only carries an event hub's topic id. It is not a position, and has no lag.</summary>
    internal static bool IsHubOrigin(string group, string topic) => group.StartsWith(topic, StringComparison.Ordinal)
        && group.AsSpan(topic.Length).StartsWith(HubGroupInfix, StringComparison.Ordinal) && group.Contains('/', StringComparison.Ordinal);
}

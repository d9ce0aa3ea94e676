namespace ActorBroker.Model.Options;

/// <summary>Cluster links, which mirror the topics of another cluster. Nothing runs until a link exists.</summary>
internal sealed record MirroringOptions
{
    /// <summary>
    /// The maximum number of connections from this node to each source broker, per link. A partition uses one connection, and a connection
    /// carries at most one TCP window per round trip, so raise this for a distant source.
    /// </summary>
    [NodeSetting("connections-per-broker", Min = 1, Max = 256)]
    public int ConnectionsPerBroker { get; init; } = 8;

    /// <summary>The maximum size of a fetch response. A larger batch is still fetched.</summary>
    [NodeSetting("fetch-max-bytes", Min = 1024, Max = 128 << 20)]
    public int FetchMaxBytes { get; init; } = 16 << 20;

    /// <summary>How long the source holds a fetch while it has no new records.</summary>
    [NodeSetting("fetch-max-wait", Min = 1, Max = 60_000)]
    public int FetchMaxWaitMs { get; init; } = 500;

    /// <summary>
    /// The memory for fetch responses, shared evenly by the connections of all links. More connections make fetches smaller, down to 16 KiB
    /// or one batch.
    /// </summary>
    [NodeSetting("max-memory", Min = 1 << 20)]
    public long MaxMemoryBytes { get; init; } = 256 << 20;

    /// <summary>How long the source may take to respond. A link can override it with the client property request.timeout.ms.</summary>
    [NodeSetting("request-timeout", Min = 100, Max = 3_600_000)]
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>The delay after an error. It doubles with each consecutive error.</summary>
    [NodeSetting("retry-backoff", Min = 1, Max = 60_000)]
    public int RetryBackoffMs { get; init; } = 100;

    /// <summary>The maximum delay after an error, and the longest that a slow partition delays the others on its connection.</summary>
    [NodeSetting("retry-backoff-max", Min = 100, Max = 60_000)]
    public int RetryBackoffMaxMs { get; init; } = 2_000;

    /// <summary>How often a link checks the source for changes to topics, partitions, leaders, settings, group offsets and ACLs.</summary>
    [NodeSetting("sync-interval", Min = 10)]
    public int SyncIntervalMs { get; init; } = 5_000;

    /// <summary>How long a link command waits for another broker, or retries the source.</summary>
    [NodeSetting("status-timeout", Min = 100, Max = 3_600_000)]
    public int StatusTimeoutMs { get; init; } = 5_000;

    /// <summary>
    /// How long the source must stay unchanged before a promotion opens the topics for writes. Keep it above the linger.ms of the source's
    /// producers.
    /// </summary>
    [NodeSetting("promote-quiet-period", Max = 3_600_000)]
    public int PromoteQuietMs { get; init; } = 1_500;

    /// <summary>
    /// The exact paths and URLs that a link's client properties may name: OAuth token endpoints, keytabs, ticket caches and TLS stores on
    /// this node. Anyone who may create a link can use them with any source.
    /// </summary>
    [NodeSetting("allowed-locations")]
    public IReadOnlyList<string> AllowedLocations { get; init; } = [];
}

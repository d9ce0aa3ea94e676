namespace ActorBroker.Model.Options;

/// <summary>The settings of the SQL service. The <c>sql</c> section of hocon/reference.conf describes them.</summary>
internal sealed record SqlOptions
{
    public bool Enabled { get; init; } = true;

    public HostPort? Listener { get; init; }

    public string ServiceId { get; init; } = "actorbroker_";

    public short ReplicationFactor { get; init; } = 3;

    public bool ExactlyOnce { get; init; }

    public int RequestTimeoutMs { get; init; } = 30_000;

    public int RestartBackoffMs { get; init; } = 1000;

    public int RestartBackoffMaxMs { get; init; } = 60_000;

    public int MaxPersistentQueries { get; init; } = 100;

    public int MaxPushQueries { get; init; } = 32;

    public int MaxScans { get; init; } = 8;

    public int MaxPullQueries { get; init; } = 256;

    public int MaxCatalogEntries { get; init; } = 5000;

    public int MaxWorkersPerQuery { get; init; } = 8;

    public long MaxQueryMemoryBytes { get; init; } = 256 << 20;

    public long StateBudgetBytes { get; init; } = 1 << 30;

    public long TransientBudgetBytes { get; init; } = 512 << 20;

    public int MaxResultRows { get; init; } = 1_000_000;

    public int MaxValueBytes { get; init; } = 8 << 20;

    public int MaxStatementBytes { get; init; } = 256 << 10;

    public int MaxNestingDepth { get; init; } = 100;

    public int RegexTimeoutMs { get; init; } = 1000;

    public int ProcessingLogRate { get; init; } = 100;

    public string CommandTopic => $"_confluent-ksql-{ServiceId}_command_topic";

    public string ProcessingLogTopic => $"{ServiceId}ksql_processing_log";
}

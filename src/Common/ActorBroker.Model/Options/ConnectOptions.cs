using System.Collections.ObjectModel;

namespace ActorBroker.Model.Options;

/// <summary>Kafka Connect, under /connect on the console's port. Use the same values on all nodes. See docs/guides/connect.md.</summary>
internal sealed record ConnectOptions
{
    /// <summary>Whether Connect is enabled. It creates no topic and runs nothing until the first connector is created.</summary>
    [NodeSetting("enabled")]
    public bool Enabled { get; init; } = true;

    /// <summary>A dedicated host:port that serves the same routes without the /connect prefix. Java's worker uses port 8083.</summary>
    [NodeSetting("listener")]
    public HostPort? Listener { get; init; }

    /// <summary>
    /// The prefix of the source tasks' transactional ids. No connector runs while Java workers are members of this group.
    /// </summary>
    [NodeSetting("group-id")]
    public string GroupId { get; init; } = "actorbroker-connect";

    /// <summary>
    /// The topic that stores the connectors. The default names differ from those that Java workers usually have, so that both can use one
    /// cluster. To take over from Java workers, stop them, and set their group and topics here.
    /// </summary>
    [NodeSetting("config-topic")]
    public string ConfigTopic { get; init; } = "_actorbroker-connect-configs";

    /// <summary>The topic that stores the offsets of source connectors.</summary>
    [NodeSetting("offset-topic")]
    public string OffsetTopic { get; init; } = "_actorbroker-connect-offsets";

    /// <summary>The topic that stores the states of connectors and tasks.</summary>
    [NodeSetting("status-topic")]
    public string StatusTopic { get; init; } = "_actorbroker-connect-status";

    /// <summary>The topic of the built-in Iceberg catalog. It is created with the first table.</summary>
    [NodeSetting("iceberg-topic")]
    public string IcebergTopic { get; init; } = "_actorbroker-iceberg-tables";

    /// <summary>The number of partitions of a new offset topic.</summary>
    [NodeSetting("offset-partitions", Min = 1, Max = 10_000)]
    public int OffsetPartitions { get; init; } = 25;

    /// <summary>The number of partitions of a new status topic.</summary>
    [NodeSetting("status-partitions", Min = 1, Max = 10_000)]
    public int StatusPartitions { get; init; } = 5;

    /// <summary>The replication factor of the worker's topics. A smaller cluster uses all its brokers.</summary>
    [NodeSetting("replication-factor", Min = 1, Max = 100)]
    public short ReplicationFactor { get; init; } = 3;

    /// <summary>How often a task commits its offsets. Java's default is 60s.</summary>
    [NodeSetting("offset-flush-interval", Min = 1)]
    public int OffsetFlushIntervalMs { get; init; } = 10_000;

    /// <summary>How long a task waits for an offset commit.</summary>
    [NodeSetting("offset-flush-timeout", Min = 1)]
    public int OffsetFlushTimeoutMs { get; init; } = 5000;

    /// <summary>How long a stopping task may flush and commit before it is abandoned.</summary>
    [NodeSetting("task-shutdown-timeout", Min = 1)]
    public int TaskShutdownTimeoutMs { get; init; } = 5000;

    /// <summary>The delay before a failed connector or task restarts. It doubles with each consecutive failure.</summary>
    [NodeSetting("restart-backoff", Min = 1)]
    public int RestartBackoffMs { get; init; } = 1000;

    /// <summary>The longest delay before a restart. With 0, a failed task stays failed until it is restarted, as in Java.</summary>
    [NodeSetting("restart-backoff-max")]
    public int RestartBackoffMaxMs { get; init; } = 60_000;

    /// <summary>How long a REST request waits for the worker's topics or for a connector.</summary>
    [NodeSetting("request-timeout", Min = 1000, Max = 3_600_000)]
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>Whether source tasks write their records and offsets in transactions (KIP-618).</summary>
    [NodeSetting("exactly-once-sources")]
    public bool ExactlyOnceSources { get; init; }

    /// <summary>Whether source connectors may create topics with topic.creation.* settings.</summary>
    [NodeSetting("topic-creation")]
    public bool TopicCreation { get; init; } = true;

    /// <summary>Whether the topics that each connector uses are recorded.</summary>
    [NodeSetting("topic-tracking")]
    public bool TopicTracking { get; init; } = true;

    /// <summary>Whether the REST API may clear a connector's recorded topics.</summary>
    [NodeSetting("topic-tracking-reset")]
    public bool TopicTrackingReset { get; init; } = true;

    /// <summary>The memory that the tasks of one worker share for buffered records. A task that has used its share waits.</summary>
    [NodeSetting("memory-budget", Min = 1 << 20)]
    public long MemoryBudgetBytes { get; init; } = 256L << 20;

    /// <summary>The maximum number of connectors, and of the tasks of all connectors.</summary>
    [NodeSetting("max-tasks", Min = 1, Max = 100_000)]
    public int MaxTasks { get; init; } = 1000;

    /// <summary>
    /// Defaults for all connectors, as name=value with a Java worker's names: key.converter, value.converter and header.converter with
    /// their settings, producer.*, consumer.* and admin.*. Keys and values default to JsonConverter.
    /// </summary>
    [NodeSetting("defaults", IsSecret = true, IsCustom = true)]
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// A connector runs as the user who last saved its configuration. One that a Java worker saved runs as this principal. With null, it
    /// runs as User:ANONYMOUS, or fails if clients must authenticate.
    /// </summary>
    [NodeSetting("default-principal")]
    public string? DefaultPrincipal { get; init; }

    /// <summary>
    /// Whether connectors may use the node's own cloud credentials, such as AWS environment variables or an instance profile. Every user
    /// who manages connectors can then act with them.
    /// </summary>
    [NodeSetting("allow-ambient-credentials")]
    public bool AmbientCredentials { get; init; }

    /// <summary>Directories with connectors, transforms and converters that are written in C#.</summary>
    [NodeSetting("plugin-path")]
    public IReadOnlyList<string> PluginPath { get; init; } = [];

    /// <summary>
    /// The directories in which connectors may read and write files. Relative paths in a connector's settings start at the first. The
    /// node's data directories are always excluded.
    /// </summary>
    [NodeSetting("allowed-paths")]
    public IReadOnlyList<string> AllowedPaths { get; init; } = [];

    /// <summary>The directories and files that the file and directory config providers may read.</summary>
    [NodeSetting("providers.allowed-paths")]
    public IReadOnlyList<string> ProviderPaths { get; init; } = [];

    /// <summary>A regular expression for the whole names of the variables that the env config provider may read; null for none.</summary>
    [NodeSetting("providers.allowed-variables")]
    public string? ProviderVariables { get; init; }

    /// <summary>Provider names in addition to env, file, dir and directory, such as "secrets=file".</summary>
    [NodeSetting("providers.aliases", IsCustom = true)]
    public IReadOnlyDictionary<string, string> ProviderAliases { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns whether a Java worker setting belongs in <see cref="Defaults"/>.</summary>
    public static bool IsDefault(string name) =>
        name.Split('.') is ["key" or "value" or "header", "converter", ..] or ["producer" or "consumer" or "admin", _, ..];
}

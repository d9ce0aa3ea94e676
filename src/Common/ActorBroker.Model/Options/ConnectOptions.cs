using System.Collections.ObjectModel;

namespace ActorBroker.Model.Options;

/// <summary>The settings of the Connect worker. The <c>connect</c> section of hocon/reference.conf describes them.</summary>
internal sealed record ConnectOptions
{
    public bool Enabled { get; init; } = true;

    /// <summary>Gets the address of the service's dedicated port, or null if it uses only the console's port.</summary>
    public HostPort? Listener { get; init; }

    /// <summary>Gets the prefix of the source tasks' transactional ids.</summary>
    public string GroupId { get; init; } = "actorbroker-connect";

    public string ConfigTopic { get; init; } = "_actorbroker-connect-configs";

    public string OffsetTopic { get; init; } = "_actorbroker-connect-offsets";

    public string StatusTopic { get; init; } = "_actorbroker-connect-status";

    public int OffsetPartitions { get; init; } = 25;

    public int StatusPartitions { get; init; } = 5;

    /// <summary>Gets the replication factor of the worker's topics. A smaller cluster uses all its brokers.</summary>
    public short ReplicationFactor { get; init; } = 3;

    public int OffsetFlushIntervalMs { get; init; } = 10_000;

    public int OffsetFlushTimeoutMs { get; init; } = 5000;

    public int TaskShutdownTimeoutMs { get; init; } = 5000;

    public int RestartBackoffMs { get; init; } = 1000;

    /// <summary>Gets the longest delay before a failed task restarts; 0 if failed tasks stay failed.</summary>
    public int RestartBackoffMaxMs { get; init; } = 60_000;

    public int RequestTimeoutMs { get; init; } = 30_000;

    public bool ExactlyOnceSources { get; init; }

    public bool TopicCreation { get; init; } = true;

    public bool TopicTracking { get; init; } = true;

    public bool TopicTrackingReset { get; init; } = true;

    /// <summary>Gets the memory that the tasks of one worker may use for buffered records.</summary>
    public long MemoryBudgetBytes { get; init; } = 256L << 20;

    /// <summary>Gets the maximum number of connectors, and of the tasks of all connectors.</summary>
    public int MaxTasks { get; init; } = 1000;

    /// <summary>Gets the converter, <c>producer.*</c>, <c>consumer.*</c> and <c>admin.*</c> settings, by their Java names.</summary>
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Gets the principal of connectors that a Java worker created; null for none.</summary>
    public string? DefaultPrincipal { get; init; }

    /// <summary>Gets whether connectors may use the credentials of the process, such as an AWS instance profile.</summary>
    public bool AmbientCredentials { get; init; }

    public IReadOnlyList<string> PluginPath { get; init; } = [];

    /// <summary>Gets the directories that connectors may use. Relative paths in their settings start at the first.</summary>
    public IReadOnlyList<string> AllowedPaths { get; init; } = [];

    /// <summary>Gets the directories and files that the file and directory providers may read.</summary>
    public IReadOnlyList<string> ProviderPaths { get; init; } = [];

    /// <summary>Gets the regular expression for the variables that the env provider may read; null for none.</summary>
    public string? ProviderVariables { get; init; }

    /// <summary>Gets additional provider names, each with its kind: env, file or directory.</summary>
    public IReadOnlyDictionary<string, string> ProviderAliases { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Returns whether a Java worker setting belongs in <see cref="Defaults"/>.</summary>
    public static bool IsDefault(string name) =>
        name.Split('.') is ["key" or "value" or "header", "converter", ..] or ["producer" or "consumer" or "admin", _, ..];
}

namespace ActorBroker.Model.Options;

/// <summary>The creation and deletion of topics, and their defaults.</summary>
public sealed record TopicOptions
{
    /// <summary>Whether a topic that does not exist is created when a client requests it.</summary>
    [NodeSetting("auto-create", Kafka = "auto.create.topics.enable")]
    public bool AutoCreate { get; init; } = true;

    /// <summary>Whether topics can be deleted.</summary>
    [NodeSetting("delete-enabled", Kafka = "delete.topic.enable")]
    public bool DeleteEnabled { get; init; } = true;

    /// <summary>
    /// How long a deleted topic can be undeleted; 0 destroys it immediately. A change applies to later deletions. -1 is the cluster's
    /// default: 24 hours, or 0 if 1.0.0 or earlier created the cluster.
    /// </summary>
    [NodeSetting("deleted-retention", Min = -1, Max = 36_500L * 24 * 60 * 60 * 1000, Note = "Kafka destroys a deleted topic immediately")]
    public long DeletedRetentionMs { get; init; } = -1;

    /// <summary>The default number of partitions for a new topic.</summary>
    [NodeSetting("num-partitions", Min = 1, Kafka = "num.partitions")]
    public int NumPartitions { get; init; } = 1;

    /// <summary>Maximum partitions that one request can create across all its topics, so that a typo cannot exhaust the cluster.</summary>
    [NodeSetting("max-partitions-per-request", Min = 1, Note = "hard-coded to the same value in Kafka")]
    public int MaxPartitionsPerRequest { get; init; } = 10_000;

    /// <summary>
    /// The default replication factor for a new topic; at most the number of brokers. Unless it is set, a cluster that was created by
    /// 1.0.0 or later uses 3 once it has three brokers.
    /// </summary>
    [NodeSetting("default-replication-factor", Min = 1, Kafka = "default.replication.factor")]
    public short DefaultReplicationFactor { get; init; } = 1;

    /// <summary>Defaults for topic settings, under their Kafka names. Brackets name the broker property that sets the default.</summary>
    /// <remarks>Contains only valid values that differ from Kafka's defaults, in each topic setting's unit.</remarks>
    [NodeSetting("defaults", Kind = SettingKind.Topic)]
    public IReadOnlyDictionary<string, string> Defaults { get; init; } = new Dictionary<string, string>();
}

/// <summary>The recovery of replicas from errors.</summary>
public sealed record ReplicaOptions
{
    /// <summary>
    /// The initial backoff before a replica restarts after an internal error and recovers its log. Doubles with each restart.
    /// </summary>
    [NodeSetting("restart-pause", Min = 1, Max = 60_000)]
    public int RestartPauseMs { get; init; } = 100;

    /// <summary>Maximum backoff before a replica restarts.</summary>
    [NodeSetting("restart-max-pause", Min = 1)]
    public int RestartMaxPauseMs { get; init; } = 10_000;

    /// <summary>
    /// Maximum restarts within restart-window; 0 disables restarts. After the next error, leadership moves and the replica stays offline
    /// until the node is restarted.
    /// </summary>
    [NodeSetting("restart-limit", Max = 1_000)]
    public int RestartLimit { get; init; } = 5;

    /// <summary>The period over which errors count towards restart-limit.</summary>
    [NodeSetting("restart-window", Min = 1)]
    public int RestartWindowMs { get; init; } = 600_000;

    /// <summary>
    /// The retry interval after a transient failure to open a log (on a full disk), move a replica or report a failure to the controller.
    /// </summary>
    [NodeSetting("retry-interval", Min = 10)]
    public int RetryIntervalMs { get; init; } = 1_000;

    /// <summary>How long a repair of corrupt data waits for another replica before it tries the next replica.</summary>
    [NodeSetting("repair-timeout", Min = 10)]
    public int RepairTimeoutMs { get; init; } = 5_000;

    /// <summary>The backoff before a repair is retried when no other replica had the data.</summary>
    [NodeSetting("repair-pause", Min = 1)]
    public int RepairPauseMs { get; init; } = 30_000;
}

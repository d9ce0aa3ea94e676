namespace ActorBroker.Model.Options;

/// <summary>Groups of applications of Kafka Streams (KIP-1071). Single groups may have other values, between the limits.</summary>
public sealed record StreamsGroupOptions : HeartbeatGroupOptions
{
    internal const string StickyAssignor = "sticky";

    /// <summary>Kafka: group.streams.initial.rebalance.delay.ms. How long an empty group waits for more members after the first.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>Kafka: group.streams.num.standby.replicas. Standby tasks for each task with state.</summary>
    public int StandbyReplicas { get; init; }

    /// <summary>Kafka: group.streams.max.standby.replicas.</summary>
    public int MaxStandbyReplicas { get; init; } = 2;

    /// <summary>Kafka: group.streams.max.size, in members.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>
    /// Kafka: group.streams.num.warmup.replicas.
    /// The maximum number of warm-up tasks in a group. With 0, tasks move immediately.
    /// </summary>
    public int WarmupReplicas { get; init; } = 2;

    /// <summary>
    /// Kafka: group.streams.max.warmup.replicas.
    /// The maximum number of warm-up tasks that a group may set.
    /// </summary>
    public int MaxWarmupReplicas { get; init; } = 20;

    /// <summary>
    /// Kafka: group.streams.acceptable.recovery.lag.
    /// The lag in records at which a warm-up task has caught up.
    /// </summary>
    public long AcceptableRecoveryLag { get; init; } = 10_000;

    /// <summary>
    /// Kafka: group.streams.task.offset.interval.ms.
    /// The interval at which members report their task offsets.
    /// </summary>
    public int TaskOffsetIntervalMs { get; init; } = 60_000;

    /// <summary>
    /// Kafka: group.streams.min.task.offset.interval.ms.
    /// The minimum task offset interval that a group may set.
    /// </summary>
    public int MinTaskOffsetIntervalMs { get; init; } = 15_000;

    /// <summary>
    /// Kafka: group.streams.rack.aware.assignment.tags.
    /// The client tags over which standby tasks are spread. If empty, the members' rack ids are used.
    /// </summary>
    public IReadOnlyList<string> RackTags { get; init; } = [];

    /// <summary>
    /// Kafka: group.streams.assignors.
    /// The task assignors available to streams groups. The only one is sticky.
    /// </summary>
    public IReadOnlyList<string> Assignors { get; init; } = [StickyAssignor];

    /// <summary>
    /// Kafka: group.streams.topology.description.plugin.class.
    /// The store for topology descriptions. Null and Kafka's built-in class both select __consumer_offsets.
    /// </summary>
    public string? TopologyDescriptionPlugin { get; init; }
}

namespace ActorBroker.Model.Options;

/// <summary>
/// Kafka Streams groups with server-side assignment (group.protocol=streams). A group can override settings within these limits.
/// </summary>
public sealed record StreamsGroupOptions : HeartbeatGroupOptions
{
    internal const string StickyAssignor = "sticky";

    /// <summary>How long an empty group waits for more members before it first assigns tasks.</summary>
    [NodeSetting("initial-rebalance-delay", Kafka = "group.streams.initial.rebalance.delay.ms")]
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>The number of standby replicas for each stateful task.</summary>
    [NodeSetting("num-standby-replicas", Kafka = "group.streams.num.standby.replicas")]
    public int StandbyReplicas { get; init; }

    /// <summary>Maximum number of standby replicas that a group can set.</summary>
    [NodeSetting("max-standby-replicas", Kafka = "group.streams.max.standby.replicas")]
    public int MaxStandbyReplicas { get; init; } = 2;

    /// <summary>Maximum members in a group.</summary>
    [NodeSetting("max-size", Min = 1, Kafka = "group.streams.max.size")]
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary>The maximum number of warm-up tasks in a group. With 0, tasks move immediately.</summary>
    [NodeSetting("num-warmup-replicas", Kafka = "group.streams.num.warmup.replicas")]
    public int WarmupReplicas { get; init; } = 2;

    /// <summary>The maximum number of warm-up tasks that a group may set.</summary>
    [NodeSetting("max-warmup-replicas", Kafka = "group.streams.max.warmup.replicas")]
    public int MaxWarmupReplicas { get; init; } = 20;

    /// <summary>The lag in records at which a warm-up task has caught up.</summary>
    [NodeSetting("acceptable-recovery-lag", Kafka = "group.streams.acceptable.recovery.lag")]
    public long AcceptableRecoveryLag { get; init; } = 10_000;

    /// <summary>The interval at which members report their task offsets.</summary>
    [NodeSetting("task-offset-interval", Min = 1, Kafka = "group.streams.task.offset.interval.ms")]
    public int TaskOffsetIntervalMs { get; init; } = 60_000;

    /// <summary>The minimum task offset interval that a group may set.</summary>
    [NodeSetting("min-task-offset-interval", Min = 1, Kafka = "group.streams.min.task.offset.interval.ms")]
    public int MinTaskOffsetIntervalMs { get; init; } = 15_000;

    /// <summary>The client tags over which standby tasks are spread. If empty, the members' rack ids are used.</summary>
    [NodeSetting("rack-aware-assignment-tags", Kafka = "group.streams.rack.aware.assignment.tags")]
    public IReadOnlyList<string> RackTags { get; init; } = [];

    /// <summary>The task assignors available to streams groups. The only one is sticky.</summary>
    [NodeSetting("assignors", Kafka = "group.streams.assignors")]
    public IReadOnlyList<string> Assignors { get; init; } = [StickyAssignor];

    /// <summary>The store for topology descriptions. Null and Kafka's built-in class both select __consumer_offsets.</summary>
    [NodeSetting("topology-description-plugin", Kafka = "group.streams.topology.description.plugin.class")]
    public string? TopologyDescriptionPlugin { get; init; }
}

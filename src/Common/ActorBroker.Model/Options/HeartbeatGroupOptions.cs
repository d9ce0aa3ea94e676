namespace ActorBroker.Model.Options;

/// <summary>The settings that consumer, streams and share groups have in common. A group can override them within the limits.</summary>
public abstract record HeartbeatGroupOptions
{
    /// <summary>The time without heartbeats after which a member is removed.</summary>
    [NodeSetting("session-timeout", Min = 1, Kafka = "{prefix}.session.timeout.ms")]
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>Minimum session timeout that a group can set.</summary>
    [NodeSetting("min-session-timeout", Min = 1, Kafka = "{prefix}.min.session.timeout.ms")]
    public int MinSessionTimeoutMs { get; init; } = 45_000;

    /// <summary>Maximum session timeout that a group can set.</summary>
    [NodeSetting("max-session-timeout", Min = 1, Kafka = "{prefix}.max.session.timeout.ms")]
    public int MaxSessionTimeoutMs { get; init; } = 60_000;

    /// <summary>The heartbeat interval sent to the members of a stable group.</summary>
    [NodeSetting("heartbeat-interval", Min = 1, Kafka = "{prefix}.heartbeat.interval.ms")]
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>Minimum heartbeat interval that a group can set.</summary>
    [NodeSetting("min-heartbeat-interval", Min = 1, Kafka = "{prefix}.min.heartbeat.interval.ms")]
    public int MinHeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>Maximum heartbeat interval that a group can set.</summary>
    [NodeSetting("max-heartbeat-interval", Min = 1, Kafka = "{prefix}.max.heartbeat.interval.ms")]
    public int MaxHeartbeatIntervalMs { get; init; } = 15_000;

    /// <summary>
    /// The initial heartbeat interval during a rebalance, so that members receive their assignments sooner. It grows to heartbeat-interval
    /// within 15 seconds. Set it to the same value as heartbeat-interval to disable faster heartbeats.
    /// </summary>
    [NodeSetting("rebalance-heartbeat-interval", Min = 1)]
    public int RebalanceHeartbeatIntervalMs { get; init; } = 200;

    /// <summary>Minimum time between two assignments of a group. Changes in between are combined in the next assignment.</summary>
    [NodeSetting("assignment-interval", Kafka = "{prefix}.assignment.interval.ms")]
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary>Minimum assignment interval that a group can set.</summary>
    [NodeSetting("min-assignment-interval", Kafka = "{prefix}.min.assignment.interval.ms")]
    public int MinAssignmentIntervalMs { get; init; }

    /// <summary>Maximum assignment interval that a group can set.</summary>
    [NodeSetting("max-assignment-interval", Kafka = "{prefix}.max.assignment.interval.ms")]
    public int MaxAssignmentIntervalMs { get; init; } = 15_000;
}

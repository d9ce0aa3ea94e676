using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>What is set for one streams group, by itself or for all. Defaults are Kafka's; the Kafka name is given with each.</summary>
public sealed record StreamsGroupSettings
{
    /// <summary><c>streams.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>streams.heartbeat.interval.ms</c>; members are told.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>The shortest interval that members are told while they share out tasks anew.</summary>
    public int RebalanceHeartbeatIntervalMs { get; init; } = 200;

    /// <summary><c>streams.assignment.interval.ms</c>: the shortest time between two target assignments.</summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary><c>streams.initial.rebalance.delay.ms</c>: how long an empty group waits for more members after the first.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary><c>streams.num.standby.replicas</c>: standby tasks for each task with state.</summary>
    public int StandbyReplicas { get; init; }

    /// <summary><c>group.streams.max.size</c>, in members.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary><c>streams.num.warmup.replicas</c>: the maximum number of warm-up tasks in the group.</summary>
    public int WarmupReplicas { get; init; } = 2;

    /// <summary><c>streams.acceptable.recovery.lag</c>: the lag in records at which a task has caught up.</summary>
    public long AcceptableRecoveryLag { get; init; } = 10_000;

    /// <summary><c>streams.task.offset.interval.ms</c>: how often members report their task offsets.</summary>
    public int TaskOffsetIntervalMs { get; init; } = 60_000;

    /// <summary><c>streams.rack.aware.assignment.tags</c>: the client tags that name a rack. Without tags, the rack id is used.</summary>
    public IReadOnlyList<string> RackTags { get; init; } = [];

    internal HeartbeatPace Pace => new(RebalanceHeartbeatIntervalMs, HeartbeatIntervalMs);
}

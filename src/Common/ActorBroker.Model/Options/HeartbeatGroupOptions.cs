namespace ActorBroker.Model.Options;

/// <summary>
/// What is set for all types of groups whose coordinator assigns. Single groups may have other values, between the limits. In Kafka's names <c>TYPE</c> is <c>consumer</c>, <c>share</c> or <c>streams</c>.
/// </summary>
public abstract record HeartbeatGroupOptions
{
    /// <summary>Kafka: group.TYPE.session.timeout.ms. A member that is silent for so long is removed.</summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary>Kafka: group.TYPE.min.session.timeout.ms.</summary>
    public int MinSessionTimeoutMs { get; init; } = 45_000;

    /// <summary>Kafka: group.TYPE.max.session.timeout.ms.</summary>
    public int MaxSessionTimeoutMs { get; init; } = 60_000;

    /// <summary>Kafka: group.TYPE.heartbeat.interval.ms. Members are told.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>Kafka: group.TYPE.min.heartbeat.interval.ms.</summary>
    public int MinHeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>Kafka: group.TYPE.max.heartbeat.interval.ms.</summary>
    public int MaxHeartbeatIntervalMs { get; init; } = 15_000;

    /// <summary>The shortest interval that members are told while they share out partitions or tasks anew.</summary>
    public int RebalanceHeartbeatIntervalMs { get; init; } = 200;

    /// <summary>Kafka: group.TYPE.assignment.interval.ms. The shortest time between two assignments.</summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary>Kafka: group.TYPE.min.assignment.interval.ms.</summary>
    public int MinAssignmentIntervalMs { get; init; }

    /// <summary>Kafka: group.TYPE.max.assignment.interval.ms.</summary>
    public int MaxAssignmentIntervalMs { get; init; } = 15_000;
}

using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>What is set for one consumer group, by itself or for all. Defaults are Kafka's; the Kafka name is given with each.</summary>
public sealed record ConsumerGroupSettings
{
    public static ConsumerGroupSettings Default { get; } = new();

    /// <summary><c>consumer.session.timeout.ms</c></summary>
    public int SessionTimeoutMs { get; init; } = 45_000;

    /// <summary><c>consumer.heartbeat.interval.ms</c>; members of a group at rest are told.</summary>
    public int HeartbeatIntervalMs { get; init; } = 5_000;

    /// <summary>The shortest interval that members are told while they share out partitions anew.</summary>
    public int RebalanceHeartbeatIntervalMs { get; init; } = 200;

    /// <summary><c>consumer.assignment.interval.ms</c>: the shortest time between two target assignments.</summary>
    public int AssignmentIntervalMs { get; init; } = 1_000;

    /// <summary><c>group.consumer.max.size</c>, in members.</summary>
    public int MaxSize { get; init; } = int.MaxValue;

    /// <summary><c>group.consumer.regex.refresh.interval.ms</c>: how old the topics of a regular expression may be.</summary>
    public int ExpressionRefreshIntervalMs { get; init; } = 600_000;

    /// <summary><c>group.consumer.migration.policy</c></summary>
    public MigrationPolicy Migration { get; init; } = MigrationPolicy.Bidirectional;

    /// <summary><c>group.max.size</c>: of a classic group that comes of it, in members.</summary>
    public int MaxClassicSize { get; init; } = int.MaxValue;

    internal HeartbeatPace Pace => new(RebalanceHeartbeatIntervalMs, HeartbeatIntervalMs);
}

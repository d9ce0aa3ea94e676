namespace ActorBroker.Model.Options;

/// <summary>Groups of applications of Kafka Streams (KIP-1071). Single groups may have other values, between the limits.</summary>
public sealed record StreamsGroupOptions : HeartbeatGroupOptions
{
    /// <summary>Kafka: group.streams.initial.rebalance.delay.ms. How long an empty group waits for more members after the first.</summary>
    public int InitialRebalanceDelayMs { get; init; } = 3_000;

    /// <summary>Kafka: group.streams.num.standby.replicas. Standby tasks for each task with state.</summary>
    public int StandbyReplicas { get; init; }

    /// <summary>Kafka: group.streams.max.standby.replicas.</summary>
    public int MaxStandbyReplicas { get; init; } = 2;

    /// <summary>Kafka: group.streams.max.size, in members.</summary>
    public int MaxSize { get; init; } = int.MaxValue;
}

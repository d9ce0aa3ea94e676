using ActorBroker.Model.Metrics;

namespace ActorBroker.Replicas.Replicating;

/// <summary>What the replicas of a node count together. Any thread.</summary>
public sealed class ReplicationCounts
{
    internal Tally IsrShrinks { get; } = new();

    internal Tally IsrExpands { get; } = new();

    internal Tally FailedIsrUpdates { get; } = new();

    internal Tally BytesIn { get; } = new();

    internal Tally BytesOut { get; } = new();

    /// <summary>From the news that this node is to lead a partition to the moment from which it does.</summary>
    internal Durations Takeovers { get; } = new();
}

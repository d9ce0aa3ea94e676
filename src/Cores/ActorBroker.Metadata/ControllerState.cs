using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>
/// What a controller decides on: the cluster as it is when all decisions so far are committed, and what it remembers beside that of its brokers. An immutable value; each decision
/// gives the next one. A new controller begins with the image alone: <see cref="Decisions.ControllerCore.Begin"/>.
/// </summary>
/// <param name="Sessions">Who was heard of when, and who has no room.</param>
/// <param name="Steadiness">Who was lost how often.</param>
public sealed record ControllerState(ClusterImage Image, BrokerSessions Sessions, BrokerSteadiness Steadiness)
{
    /// <summary>Who created and deleted how many partitions lately, where quotas limit it.</summary>
    public MutationBuckets Mutations { get; init; } = MutationBuckets.Full;

    internal BalancerInputs Balancer { get; init; } = BalancerInputs.None;

    internal BrokerHealth Health { get; init; } = BrokerHealth.None;

    /// <summary>Gets whether this controller has held the unclean elections that its configuration file allows.</summary>
    internal bool HasElectedUncleanly { get; init; }

    /// <summary>Gets whether this controller has adopted the topics that its predecessors created without an owner.</summary>
    internal bool HasAdoptedTopics { get; init; }

    /// <summary>Gets the index that an earlier decision has built, which may be outdated.</summary>
    internal ReplicaIndex? Replicas { get; init; }
}

/// <summary>What a command leads to. Nothing of it is true before the events are committed: who cannot commit them goes on with the state that it had.</summary>
/// <param name="Events">To be journalled.</param>
/// <param name="Reply">To be given once they are.</param>
/// <param name="After">What the next command is decided on.</param>
public sealed record Decision(ImmutableArray<MetadataEvent> Events, ControllerReply Reply, ControllerState After);

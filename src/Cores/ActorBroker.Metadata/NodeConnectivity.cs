using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>What cluster membership reports about this node's contact with other nodes.</summary>
internal sealed record NodeConnectivity
{
    /// <summary>Gets whether this node reaches no majority of the voters.</summary>
    public bool IsQuorumLost { get; init; }

    /// <summary>Gets whether so many voters are known to be stopped that no leader can be replaced.</summary>
    public bool IsQuorumStopped { get; init; }

    /// <summary>Gets whether other brokers may have taken over this node's partitions without its knowledge.</summary>
    public bool IsIsolated { get; init; }

    /// <summary>Gets the nodes that wait to join, each with a member that it cannot reach.</summary>
    public ImmutableArray<(NodeId Waiting, NodeId Member)> CutLinks { get; init; } = [];
}

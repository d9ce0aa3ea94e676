using System.Collections.Immutable;
using ActorBroker.Metadata.Balancing;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>Places new partitions evenly over racks and brokers.</summary>
public static class ReplicaPlacer
{
    /// <summary>
    /// Returns the replicas of <paramref name="count"/> partitions, preferred leader first. Fenced or stopping brokers get replicas
    /// only when there are too few active brokers, and are never preferred leaders.
    /// </summary>
    /// <param name="brokers">At least <paramref name="replicationFactor"/> brokers, of which at least one is active.</param>
    /// <param name="start">The position of the first leader. Advancing it with every partition spreads small topics.</param>
    public static ImmutableArray<ImmutableArray<NodeId>> Place(IEnumerable<BrokerImage> brokers, int count, short replicationFactor, int start)
    {
        var loads = brokers.Select(static broker =>
            new BrokerLoad(broker.Id.Value, broker.Rack, broker.IsActive ? BrokerAvailability.Active : BrokerAvailability.Offline));
        return [.. BalancePlanner.Place([.. loads], count, replicationFactor, start)
            .Select(static replicas => ImmutableArray.CreateRange(replicas, static id => new NodeId(id)))];
    }
}

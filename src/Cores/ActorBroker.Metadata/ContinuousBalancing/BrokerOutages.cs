using ActorBroker.Metadata.Decisions;
using ActorBroker.Model;

namespace ActorBroker.Metadata.ContinuousBalancing;

/// <summary>Tracks how long brokers have been down. A new controller counts from its first round, so it never acts early.</summary>
internal sealed class BrokerOutages
{
    private Dictionary<NodeId, MonotonicTime> downSince = [];

    /// <summary>Returns the brokers that have been down, and not in maintenance, for the timeout.</summary>
    /// <param name="holders">The brokers that hold replicas.</param>
    public HashSet<NodeId> FindLost(ClusterImage image, List<NodeId> brokers, ICollection<NodeId> holders, int timeoutMs, MonotonicTime now)
    {
        var modes = image.Modes;
        downSince = brokers.Where(id => !image.IsActive(id) && modes.Of(id) != BrokerMode.Maintenance)
            .ToDictionary(static id => id, id => downSince.GetValueOrDefault(id, now));

        // When half the brokers are gone, the cause is probably the network, and rebuilding would overload the other half.
        return downSince.Keys.Count(holders.Contains) >= brokers.Count - downSince.Count
            ? []
            : [.. downSince.Where(outage => now - outage.Value >= timeoutMs).Select(static outage => outage.Key)];
    }

    public void Clear() => downSince.Clear();
}

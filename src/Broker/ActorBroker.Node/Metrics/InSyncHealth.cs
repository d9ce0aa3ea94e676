using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Monitoring;

namespace ActorBroker.Node.Metrics;

/// <summary>The check behind <c>/health/in-sync</c>, which tells a rolling restart when it can stop the next node.</summary>
internal static class InSyncHealth
{
    /// <summary>Also checks that the node reaches the controllers, because its metadata may be stale otherwise.</summary>
    public static NodeHealth Check(NodeId broker, ClusterState cluster) =>
        cluster.Connectivity.IsQuorumLost || cluster.Connectivity.IsIsolated
            ? new NodeHealth(false, "The controller quorum is unreachable")
            : Check(broker, cluster.Image);

    /// <summary>
    /// Checks that the broker is unfenced, and is in the ISR of every partition that is assigned to it. Replicas that a reassignment is
    /// still adding are exempt. Otherwise a decommission, which copies to all remaining brokers, would leave none of them ready.
    /// </summary>
    public static NodeHealth Check(NodeId broker, ClusterImage image)
    {
        if (image.Brokers.GetValueOrDefault(broker) is not { Fenced: false, InControlledShutdown: false })
        {
            return new NodeHealth(false, "The broker is fenced or shutting down");
        }

        var lagging = image.Topics.Values.SelectMany(static topic => topic.Partitions)
            .Count(partition => partition.Replicas.Contains(broker) && !partition.Isr.Contains(broker) && !partition.Adding.Contains(broker));
        return new NodeHealth(lagging == 0, $"Replicas out of sync: {lagging}");
    }
}

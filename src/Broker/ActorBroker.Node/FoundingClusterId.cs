using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Node;

/// <summary>The cluster id for data directories that were not formatted. All nodes derive the same id from their voters.</summary>
internal static class FoundingClusterId
{
    /// <summary>Returns null for a standalone node. Bootstrap servers have no node ids, so they are numbered by position.</summary>
    public static string? Of(BrokerOptions options) => ClusterHocon.NewClusterId(options.Node.UsesBootstrapServers
        ? options.Cluster with { Voters = [.. options.Cluster.Voters.Select(static (voter, i) => voter with { Id = new NodeId(i + 1) })] }
        : options.Cluster);
}

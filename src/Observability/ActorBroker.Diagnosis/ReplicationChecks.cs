using ActorBroker.Client;

namespace ActorBroker.Diagnosis;

/// <summary>Points a cluster of three or more brokers to the replication defaults that new clusters have.</summary>
internal static class ReplicationChecks
{
    private static readonly string[] Factors =
    [
        "default.replication.factor", "offsets.topic.replication.factor", "transaction.state.log.replication.factor",
        "share.coordinator.state.topic.replication.factor",
    ];

    public static async Task<IEnumerable<Finding>> RunAsync(KafkaAdmin admin, ClusterDescription cluster, CancellationToken cancellation)
    {
        var described = cluster.Brokers.Count < 3
            ? []
            : await admin.DescribeConfigsAsync([ConfigResource.Broker(cluster.Brokers[0].NodeId)], Factors, cancellation: cancellation);
        var single = described.SelectMany(static broker => broker.Entries).Where(static entry => entry.Value == "1")
            .Select(static entry => entry.Name).ToList();
        return single is [] ? [] :
        [
            Finding.Warning(
                $"new topics get one replica although the cluster has {cluster.Brokers.Count} brokers, so one lost disk loses records",
                $"Set {string.Join(", ", single)} to 3 and min.insync.replicas to 2 on all nodes. For existing topics, run "
                + "actorbroker topics alter NAME --replication-factor 3"),
        ];
    }
}

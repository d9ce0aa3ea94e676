namespace ActorBroker.FaultHarness;

/// <summary>Changes a cluster's brokers and voters with the commands of docs/operations/balancing.md.</summary>
internal static class TopologyEvents
{
    /// <summary>Removes the active controller from the voters, and adds it again.</summary>
    [Event("change-voters")]
    public static async Task ChangeVotersAsync(Run run, ProcessCluster cluster)
    {
        var id = await cluster.FindControllerAsync();
        await run.Steps.AwaitAsync($"remove voter {id}", () => ChangeAsync("remove", isVoter: false));
        await run.Steps.AwaitAsync($"add voter {id}", () => ChangeAsync("add", isVoter: true));

        async Task ChangeAsync(string verb, bool isVoter)
        {
            cluster.Client.Run(run.Program, "quorum", verb, $"{id}");
            await using var admin = cluster.Nodes.CreateAdmin();
            await Nodes.Await($"the quorum reflects '{verb} {id}'", async () =>
                (await admin.DescribeQuorumAsync()).Voters.Any(voter => voter.NodeId == id) == isVoter);
        }
    }

    /// <summary>Adds a broker to a plain cluster, gives it its share of the replicas, and decommissions it.</summary>
    [Event("decommission")]
    public static Task DecommissionAsync(Run run, ProcessCluster cluster)
    {
        var (nodes, id) = (cluster.Nodes, cluster.Nodes.Count + 1);
        return run.Steps.AwaitAsync($"add, fill and decommission node {id}", async () =>
        {
            await using var admin = nodes.CreateAdmin();
            cluster.Network.AddHost(id);
            var clusterId = (await admin.DescribeClusterAsync()).ClusterId;
            nodes.Add(
                id, run.Program, ["process.roles=broker", $"cluster.listener={nodes.HostOf(id)}:9093", $"node.cluster-id={clusterId}"]);
            await Nodes.Await($"node {id} has joined", async () => (await admin.DescribeClusterAsync()).Brokers.Count == id);

            cluster.Client.Run(run.Program, "cluster", "rebalance", "--yes");
            var partitions = (await admin.ListTopicsAsync()).SelectMany(static topic => topic.Partitions);
            var moved = partitions.Count(partition => partition.Replicas.Contains(id));
            run.Report.Add($"node {id} has replicas of the load", moved > 0, $"{moved}");
            cluster.Client.Run(run.Program, "cluster", "decommission", $"{id}", "--yes");
            nodes.Signal(id, "TERM");
        });
    }
}

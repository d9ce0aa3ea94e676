namespace ActorBroker.FaultHarness;

/// <summary>Changes a cluster's brokers and voters with the commands of docs/operations/balancing.md.</summary>
internal static class TopologyEvents
{
    /// <summary>Removes the active controller from the voters, and adds it again.</summary>
    [Event("change-voters")]
    public static async Task ChangeVotersAsync(Run run, ProcessCluster cluster)
    {
        var id = await cluster.FindControllerAsync();
        await RemoveVoterAsync(run, cluster, id);
        await run.Steps.AwaitAsync($"add voter {id}", () => ChangeAsync(run, cluster, id, isVoter: true));
    }

    [Event("remove-voter")]
    public static Task RemoveVoterAsync(Run run, ProcessCluster cluster, int id) =>
        run.Steps.AwaitAsync($"remove voter {id}", () => ChangeAsync(run, cluster, id, isVoter: false));

    /// <summary>Makes a broker a voter. Only its own settings change, and no other node restarts.</summary>
    [Event("add-voter")]
    public static Task AddVoterAsync(Run run, ProcessCluster cluster, int id) => run.Steps.AwaitAsync($"add voter {id}", () =>
    {
        var (nodes, voters) = (cluster.Nodes, cluster.Nodes.SettingOf("controller.quorum.voters"));
        var file = Path.Combine(nodes.Directory, $"{id}.settings");
        var settings = File.ReadAllLines(file).Except([voters, "process.roles=broker"]);
        File.WriteAllLines(file, [.. settings, $"{voters},{id}@{nodes.ClusterEndPointOf(id)}"]);
        nodes.Replace(id, run.Program);
        return ChangeAsync(run, cluster, id, isVoter: true);
    });

    /// <summary>Permanently stops the last two of five voters, and then the controller. The settings still list all five.</summary>
    [Event("shrink-voters")]
    public static async Task ShrinkVotersAsync(Run run, ProcessCluster cluster)
    {
        int[] retired = [4, 5];
        foreach (var id in retired)
        {
            await RemoveVoterAsync(run, cluster, id);
        }

        await run.Steps.AwaitWithoutAsync("stop nodes 4 and 5", () => Task.Run(() => cluster.Send(Signal.Kill, retired)), retired);
        var controller = await cluster.FindControllerAsync();
        int[] rest = [.. cluster.Nodes.Ids.Except([controller, .. retired])];
        await run.Steps.AwaitWithoutAsync(
            $"kill node {controller}", () => Task.Run(() => cluster.Send(Signal.Kill, controller)), [controller, .. retired]);
        await run.Steps.AwaitWithoutAsync("restart the other two voters together", () => Task.Run(() =>
        {
            cluster.Send(Signal.Kill, rest);
            cluster.Nodes.Restart(rest);
        }), [controller, .. retired]);
        await run.Steps.RunAsync("start the other nodes", () => cluster.Nodes.Restart([controller, .. retired]));
    }

    /// <summary>Replaces the disks of all nodes except one, and follows the way back that the log and <c>doctor</c> give.</summary>
    [Event("lose-most-disks")]
    public static async Task LoseMostDisksAsync(Run run, BrokerCluster cluster, string role = "any")
    {
        var (nodes, survivor) = (cluster.Nodes, (await Roles.ChooseAsync(run, cluster, role))[0]);
        int[] lost = [.. nodes.Ids.Except([survivor])];
        int CountAdvice() => nodes.Ids.Sum(id => nodes.LogOf(id).AsSpan().Count("recover-metadata"));
        var earlierAdvice = CountAdvice();
        await run.Steps.AwaitAsync($"lose the disks of nodes {string.Join(", ", lost)}", async () =>
        {
            cluster.Send(Signal.Kill, lost);
            await Nodes.Await("the nodes have exited", () => Task.FromResult(!lost.Any(id => nodes.ProcessOf(id).IsAlive)));
            Array.ForEach(lost, id => Directory.Delete(nodes.DataOf(id), recursive: true));
            nodes.Restart(lost);
            await Nodes.Await("a log names the command", () => Task.FromResult(CountAdvice() > earlierAdvice));
            var (_, findings) = CommandLine.Run(run.Program, nodes.Bootstrap, "doctor");
            run.Report.Add("doctor names the command and its node", findings.Contains($"metadata --force on node {survivor}"), findings);

            nodes.Stop();
            CommandLine.Execute(run.Program, "storage", "recover-metadata", "--force", "--data-dir", nodes.DataOf(survivor));
            Array.ForEach(lost, id => Directory.Delete(nodes.DataOf(id), recursive: true));
            nodes.Restart(nodes.Ids);
        });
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

    /// <summary>Repeats the command, which fails until a new voter has copied the journal.</summary>
    private static Task ChangeAsync(Run run, ProcessCluster cluster, int id, bool isVoter) =>
        Retry.UntilAsync($"the quorum reflects the change of node {id}", async () =>
        {
            await using var admin = cluster.Nodes.CreateAdmin();
            if ((await admin.DescribeQuorumAsync()).Voters.Any(voter => voter.NodeId == id) == isVoter)
            {
                return true;
            }

            cluster.Client.Run(run.Program, "quorum", isVoter ? "add" : "remove", $"{id}");
            return false;
        });
}

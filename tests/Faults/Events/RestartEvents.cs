namespace ActorBroker.FaultHarness;

/// <summary>Stops nodes, and starts them again without waiting for the cluster to continue.</summary>
internal static class RestartEvents
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(40);

    [Event("bounce")]
    public static Task BounceAsync(Run run, ProcessCluster cluster, string nodes) => CrashAsync(run, cluster, nodes, "bounce", _ => { });

    /// <summary>Deletes all files of a node. It first compares the replicas that this replaces.</summary>
    [Event("wipe")]
    public static async Task WipeAsync(Run run, ProcessCluster cluster, string node = "voter")
    {
        await Task.WhenAll(run.Workloads.OfType<ReplicatedWorkload>().Select(static workload => workload.CheckAsync(isFinal: false)));
        await CrashAsync(run, cluster, node, "wipe", directory =>
        {
            Directory.Delete(directory, recursive: true);
            Thread.Sleep(run.Random.Next(200, 1_000));
        });
    }

    /// <summary>Removes a part of what a node had not flushed.</summary>
    [Event("lose-tail")]
    public static Task LoseTailAsync(Run run, ProcessCluster cluster) => CrashAsync(run, cluster, "any", "cut the logs of", directory =>
    {
        Console.WriteLine($"    {UnflushedTails.Cut(directory, run.Random)}");
        Thread.Sleep(run.Random.Next(3_000));
    });

    /// <summary>Kills a second node while the first is down, so that no majority remains, and restarts them in the same order.</summary>
    [Event("kill-two")]
    public static async Task KillTwoAsync(Run run, ProcessCluster cluster)
    {
        var ids = await Roles.ChooseAsync(run, cluster, "leader+any");
        await run.Steps.RunAsync($"kill node {ids[0]}, then {ids[1]}", () =>
        {
            foreach (var id in ids)
            {
                cluster.Send(Signal.Kill, id);
                Thread.Sleep(run.Random.Next(200, 2_000));
            }

            cluster.Nodes.Restart(ids[0]);
            Thread.Sleep(run.Random.Next(2_000));
            cluster.Nodes.Restart(ids[1]);
        });
    }

    /// <summary>Shuts nodes down gracefully and concurrently.</summary>
    [Event("restart")]
    public static async Task RestartAsync(Run run, ProcessCluster cluster, string nodes)
    {
        var ids = await Roles.ChooseAsync(run, cluster, nodes);
        await run.Steps.AwaitAsync($"restart node {string.Join(", ", ids)}", async () =>
        {
            cluster.Send(Signal.Terminate, ids);
            var running = ids.Where(id => cluster.Nodes.ProcessOf(id).IsAlive).Select(static id => $"node {id}");
            await Steps.RequireAsync("the nodes shut down", () => running, ShutdownTimeout);
            cluster.Nodes.Restart(ids);
        });
    }

    [Event("restart-each")]
    public static async Task RestartEachAsync(Run run, ProcessCluster cluster)
    {
        foreach (var id in cluster.Nodes.Ids)
        {
            await RestartAsync(run, cluster, $"{id}");
        }
    }

    /// <param name="whileDown">Gets each node's data directory.</param>
    private static async Task CrashAsync(Run run, ProcessCluster cluster, string nodes, string fault, Action<string> whileDown)
    {
        var ids = await Roles.ChooseAsync(run, cluster, nodes);
        await run.Steps.RunAsync($"{fault} node {string.Join(", ", ids)}", () =>
        {
            cluster.Send(Signal.Kill, ids);
            Array.ForEach(ids, id => whileDown(cluster.Nodes.DataOf(id)));
            cluster.Nodes.Restart(ids);
        });
    }
}

namespace ActorBroker.FaultHarness;

/// <summary>Fills the nodes' disks, or cuts their power.</summary>
internal static class DiskEvents
{
    /// <summary>Other nodes must take over all that the node leads, and it must lead again once it has free space.</summary>
    /// <param name="restart">Whether the node is then killed, so that its recovery meets the writes that failed.</param>
    [Event("fill-disk")]
    public static async Task FillAsync(Run run, BrokerCluster cluster, string node, int seconds, bool restart = false)
    {
        var id = cluster.HasSmallDisks
            ? (await Roles.ChooseAsync(run, cluster, node))[0]
            : throw new ArgumentException("'fill-disk' needs the site 'small-disks'.");
        await run.Steps.AwaitAsync($"fill the disk of node {id}", async () =>
        {
            using (var filler = new DiskFiller(cluster.Nodes.DataOf(id)))
            {
                filler.Start();
                await Steps.RequireAsync($"node {id} leads none of the load's partitions", FindLed, run.Timeout);
                await Task.Delay(TimeSpan.FromSeconds(seconds));
                await run.Steps.AwaitProgressAsync($"filling the disk of node {id}");
            }

            if (restart)
            {
                cluster.Send(Signal.Kill, id);
                cluster.Nodes.Restart(id);
            }
        });
        await run.Steps.AwaitAsync($"node {id} leads again", () => Nodes.Await($"node {id} leads again", async () =>
        {
            await PartitionEvents.ElectPreferredAsync(cluster);
            return FindLed().Any();
        }));

        IEnumerable<string> FindLed() =>
            from leader in cluster.View.FindLeaders()
            where leader.Value == id && run.Workloads.Any(workload => workload.Name == leader.Key.Topic)
            select leader.Key.ToString();
    }

    /// <summary>All nodes lose power, and their file systems drop what was not synced.</summary>
    /// <param name="staysDown">A node that returns only after the cluster has continued without it; 0 for none.</param>
    [Event("power-failure")]
    public static Task PowerFailureAsync(Run run, BrokerCluster cluster, int staysDown = 0) => staysDown == 0
        ? PowerFailuresAsync(run, cluster, 1)
        : run.Steps.DisturbAsync(
            staysDown, "power failure; leave down", id => CutPower(run, cluster, id), "restart", id => cluster.Nodes.Restart(id));

    /// <summary>Cuts the power again as soon as the workloads have resumed, while the replicas are still recovering.</summary>
    [Event("power-failures")]
    public static Task PowerFailuresAsync(Run run, BrokerCluster cluster, int count) => run.Steps.AwaitAsync("power failure", async () =>
    {
        for (var number = 1; number <= count; number++)
        {
            await Task.Run(() => CutPower(run, cluster, staysDown: 0));
            await run.Steps.AwaitProgressAsync($"power failure {number}");
        }
    });

    private static void CutPower(Run run, BrokerCluster cluster, int staysDown)
    {
        int[] ids = cluster.Disks is not []
            ? [.. cluster.Nodes.Ids]
            : throw new ArgumentException("A power failure needs the site 'ext4-disks'.");
        Thread.Sleep(run.Random.Next(100, 700));

        // The nodes are paused first, so that none reacts to the loss of its disk or of another node.
        cluster.Send(Signal.Pause, ids);
        cluster.Disks.ForEach(static disk => disk.CutPower());
        cluster.Send(Signal.Kill, ids);
        cluster.Disks.ForEach(static disk => disk.PowerOn());

        // A machine that boots has a new boot id.
        Array.ForEach(ids, id => File.Delete(Path.Combine(cluster.Nodes.DataOf(id), ".actorbroker_boot")));
        cluster.Nodes.Restart(ids.Except([staysDown]));
    }
}

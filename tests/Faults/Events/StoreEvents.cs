using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>Disturbs the uploads and reads of <see cref="ObjectStoreWorkload"/>.</summary>
internal static class StoreEvents
{
    /// <summary>
    /// Kills a leader while the proxy holds its upload, which then reaches the store as a late write.
    /// </summary>
    /// <param name="suffix">The kind of object: "log" or "manifest".</param>
    [Event("kill-uploader")]
    public static async Task KillUploaderAsync(Run run, TieredCluster cluster, string suffix)
    {
        cluster.CallStore("hold", $@"PUT \S+/(\d+)/[\w-]+\.{suffix}");
        await Retry.UntilAsync("an upload is held", () => cluster.CallStore("held") is not null);
        await using var admin = cluster.Nodes.CreateAdmin();
        var partition = int.Parse((string)cluster.CallStore("held")!);
        var topic = (await admin.ListTopicsAsync()).Single(static topic => topic.Name == ObjectStoreWorkload.Topic);
        var (kill, restart) = Outages.ActionsOf(run, cluster, "kill");
        await run.Steps.DisturbAsync(
            topic.Partitions.Single(one => one.Partition == partition).Leader, $"kill, during a {suffix} upload,",
            kill + (_ => cluster.CallStore("release")), "restart", restart);
    }

    /// <summary>
    /// Producers must continue, <c>doctor</c> must report the outage, and a read that starts during it must succeed.
    /// </summary>
    [Event("stop-store")]
    public static Task StopStoreAsync(Run run, TieredCluster cluster) => run.Steps.AwaitAsync("stop the store", async () =>
    {
        var workload = run.Workloads.OfType<ObjectStoreWorkload>().Single();
        cluster.CallStore("stop");
        var reading = workload.CheckLogAsync();
        try
        {
            await workload.AwaitGrowthAsync(OffsetSpec.Latest);
            await Retry.UntilAsync("doctor reports the outage", () =>
                CommandLine.Run(run.Program, cluster.Nodes.Bootstrap, "doctor").Output.Contains("remote store", StringComparison.Ordinal));
        }
        finally
        {
            cluster.CallStore("start");
        }

        await reading.WaitAsync(run.Timeout);
    });

    [Event("slow-store")]
    public static Task SlowStoreAsync(Run run, TieredCluster cluster) => run.Steps.AwaitAsync("slow the store", async () =>
    {
        var workload = run.Workloads.OfType<ObjectStoreWorkload>().Single();
        cluster.CallStore("delay", 0.2);
        var reading = workload.CheckLogAsync();
        try
        {
            await workload.AwaitGrowthAsync(ObjectStoreWorkload.LatestTiered);
        }
        finally
        {
            cluster.CallStore("delay", 0);
        }

        await reading.WaitAsync(run.Timeout);
    });
}

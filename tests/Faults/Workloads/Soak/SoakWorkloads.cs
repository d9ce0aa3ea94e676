using System.Diagnostics;

namespace ActorBroker.FaultHarness;

/// <summary>
/// The site, the workloads and the event of the soak test, in which node 1 keeps running and is observed.
/// </summary>
internal static class SoakWorkloads
{
    public const int MetricsPort = 9404;

    /// <summary>
    /// Gets topic settings that keep the amount of data constant, so that any growth of the process is its own.
    /// </summary>
    public static Dictionary<string, string?> ShortLived => new()
    {
        ["segment.bytes"] = "4194304",
        ["segment.ms"] = "30000",
        ["retention.ms"] = "60000",
        ["file.delete.delay.ms"] = "1000",
    };

    [Site("secured-soak")]
    public static ISite CreateSite(Run run) => new SecuredCluster(
        run.Work, run.SecureConfig, $"metrics.listener={BridgeNetwork.NodeAddress}:{MetricsPort}", "log.segment.delete.delay.ms=1000",
        "offsets.topic.segment.bytes=1048576", "transaction.state.log.segment.bytes=1048576");

    /// <summary>
    /// The checked workloads retain all their messages, so they send slowly. The repeated loads add the volume.
    /// </summary>
    [Workloads("soak")]
    public static Workload[] Create(Run run, SecuredCluster cluster)
    {
        NodeWorkload[] steady = [.. WorkloadSets.Protocols(run, cluster).Cast<NodeWorkload>(), new BusSessionWorkload(cluster, false)];
        foreach (var workload in steady)
        {
            workload.Pace = TimeSpan.FromSeconds(3);
            workload.MaxConnectionAge = TimeSpan.FromSeconds(run.Random.Next(20, 40));
        }

        return
        [
            new GrowthWorkload(run, cluster), .. steady, .. new KafkaLoads(cluster).All, .. new MessagingLoads(cluster).All,
            .. new ServiceLoads(cluster).All,
        ];
    }

    /// <summary>Kills, stops or pauses node 2 or 3 for a few seconds, about once a minute.</summary>
    [Event("soak")]
    public static async Task SoakAsync(Run run, ProcessCluster cluster, int minutes)
    {
        string[] faults = ["kill", "stop", "pause"];
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalMinutes < minutes;)
        {
            var minute = Task.Delay(TimeSpan.FromMinutes(1));
            var fault = faults[run.Random.Next(faults.Length)];
            var node = run.Random.Next(2, 4);
            var (inject, recover) = Outages.ActionsOf(run, cluster, fault);
            await run.Steps.RunAsync($"{fault} and recover node {node}", () =>
            {
                inject(node);
                Thread.Sleep(run.Random.Next(1_000, 4_000));
                recover(node);
            });
            await minute;
        }
    }
}

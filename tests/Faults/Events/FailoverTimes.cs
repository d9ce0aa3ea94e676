namespace ActorBroker.FaultHarness;

/// <summary>Bounds the median of five measurements. The limits suit two busy cores, and docs/performance.md has the real times.</summary>
internal static class FailoverTimes
{
    private const int Rounds = 5;

    /// <summary>Measures how long the nodes take from their start until all are up.</summary>
    [Event("time-formation")]
    public static Task TimeFormationAsync(Run run, ActorCluster cluster, double maxSeconds) =>
        MeasureAsync(run, "formation", maxSeconds, async () =>
        {
            var sinceUs = SharedClock.NowUs;
            await RestartEvents.BounceAsync(run, cluster, "all");
            return cluster.ReadEvents(sinceUs).Last(static e => e.Kind == "view").TimeUs - sinceUs;
        });

    /// <summary>Measures how long the singleton takes to respond from another node.</summary>
    /// <param name="fault">One of kill, terminate and vanish, which is a kill whose connection resets are lost.</param>
    [Event("time-failover")]
    public static Task TimeFailoverAsync(Run run, ActorCluster cluster, string fault, double maxSeconds) =>
        MeasureAsync(run, fault, maxSeconds, async () =>
        {
            var id = await cluster.FindControllerAsync();
            var cut = new Cut(cluster.Network, fault == "vanish" ? [id] : [], [.. cluster.Nodes.Ids.Except([id])]);
            var sinceUs = SharedClock.NowUs;
            await run.Steps.DisturbAsync(id, fault, _ =>
            {
                cut.Start();
                cluster.Send(fault == "terminate" ? Signal.Terminate : Signal.Kill, id);
            }, "restart", _ =>
            {
                cut.Heal();
                cluster.Nodes.Restart(id);
            });
            var events = cluster.ReadEvents(sinceUs);
            return fault == "terminate" && !events.Exists(e => e.Node == id && e.Kind == "terminated")
                ? throw new TimeoutException($"node {id} did not shut down gracefully")
                : events.First(e => e.Kind == "answer" && e.Node != id && ActorCluster.NodeOf(e.Words[1]) != id).TimeUs - sinceUs;
        });

    /// <param name="measure">Returns microseconds.</param>
    private static async Task MeasureAsync(Run run, string name, double maxSeconds, Func<Task<long>> measure)
    {
        List<double> times = [];
        while (times.Count < Rounds)
        {
            times.Add(await measure() / 1e6);
        }

        times.Sort();
        var median = times[Rounds / 2];
        run.Report.Add(
            $"{name} takes at most {maxSeconds} s", median <= maxSeconds, $"{median:0.00} s ({times[0]:0.00} to {times[^1]:0.00})");
    }
}

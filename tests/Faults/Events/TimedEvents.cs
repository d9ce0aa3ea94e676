namespace ActorBroker.FaultHarness;

/// <summary>Faults that end after a time, whether or not the cluster has replaced a node.</summary>
internal static class TimedEvents
{
    /// <summary>Cuts the link between two nodes, which the other nodes still reach. The load must continue meanwhile.</summary>
    [Event("cut-between")]
    public static async Task CutBetweenAsync(
        Run run, ProcessCluster cluster, string one, string other, int seconds, string direction = "both")
    {
        var ids = await Roles.ChooseAsync(run, cluster, $"{one}+{other}");
        var cut = new Cut(cluster.Network, [ids[0]], [ids[1]], direction);
        await run.Steps.HoldAsync(
            $"cut node {ids[0]} from node {ids[1]} ({direction})", cut.Start, cut.Heal, TimeSpan.FromSeconds(seconds));
    }

    /// <summary>Cuts nodes off for a random time.</summary>
    [Event("cut-briefly")]
    public static async Task CutBrieflyAsync(Run run, ProcessCluster cluster, string nodes, int minMs, int maxMs)
    {
        var ids = await Roles.ChooseAsync(run, cluster, nodes);
        var cut = new Cut(cluster.Network, ids, [.. cluster.Nodes.Ids.Except(ids)]);
        await RunAsync(run, "cut off", ids, run.Random.Next(minMs, maxMs), cut.Start, cut.Heal);
    }

    /// <summary>Pauses nodes for a random time, so that they resume with the clients' requests still waiting.</summary>
    [Event("freeze")]
    public static async Task FreezeAsync(Run run, ProcessCluster cluster, string nodes, int minMs, int maxMs)
    {
        var ids = await Roles.ChooseAsync(run, cluster, nodes);
        var durationMs = run.Random.Next(minMs, maxMs);
        await RunAsync(run, "pause", ids, durationMs, () => cluster.Send(Signal.Pause, ids), () => cluster.Send(Signal.Resume, ids));
    }

    /// <summary>Shifts random wall clocks by up to a day in either direction, and leaves them there.</summary>
    [Event("shift-clocks")]
    public static async Task ShiftClocksAsync(Run run, BrokerCluster cluster)
    {
        for (var step = 0; step < 4; step++)
        {
            var id = 1 + run.Random.Next(cluster.Nodes.Count);
            var offset = TimeSpan.FromSeconds(run.Random.Next(-100_000, 100_000));
            await run.Steps.RunAsync($"set the clock of node {id} to {offset.TotalHours:+0.0;-0.0} h", () => cluster.SetClock(id, offset));
            await Task.Delay(run.Random.Next(500, 3_000));
        }
    }

    private static Task RunAsync(Run run, string fault, int[] ids, int durationMs, Action inject, Action recover) =>
        run.Steps.RunAsync($"{fault} node {string.Join(", ", ids)} for {durationMs} ms", () =>
        {
            inject();
            Thread.Sleep(durationMs);
            recover();
        });
}

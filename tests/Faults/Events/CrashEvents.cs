namespace ActorBroker.FaultHarness;

/// <summary>Kills a standalone node at a random moment of the load, and starts it again.</summary>
internal static class CrashEvents
{
    /// <summary>A third of the crashes also leave a torn write at the end of a segment.</summary>
    [Event("crash")]
    public static Task CrashAsync(Run run, SingleNode site) => CrashAsync(run, () =>
    {
        if (run.Random.Next(3) == 0)
        {
            TornTail.Append(site.Nodes.DataOf(1), PipelinedWorkload.Topic, run.Random);
        }
    });

    /// <summary>Waits for no progress between the kills, so that they meet every phase of a workload whose runs are long.</summary>
    [Event("crash-loop")]
    public static Task CrashLoopAsync(Run run, SingleNode site, int kills) => run.Steps.RunAsync($"crash {kills} times", () =>
    {
        for (var kill = 0; kill < kills; kill++)
        {
            Thread.Sleep(run.Random.Next(1_000, 3_000));
            site.Nodes.Crash(static () => { });
        }
    });

    /// <summary>Moves partitions between log directories before each crash. Some moves must be interrupted, and one must end.</summary>
    [Event("crash-moving")]
    public static async Task CrashMovingAsync(Run run, SingleNode site, int kills)
    {
        var moves = new DirectoryMoves(run.Work);
        for (var kill = 0; kill < kills; kill++)
        {
            moves.Start(site.Nodes, run.Random);
            await CrashAsync(run, moves.CountInterrupted);
        }

        await Nodes.Await("moves were interrupted, and one has ended", () =>
            Task.FromResult(moves.Interrupted > 0 && site.Nodes.LogOf(1).Contains(" was moved from ", StringComparison.Ordinal)));
    }

    private static async Task CrashAsync(Run run, Action whileDown)
    {
        await Task.Delay(run.Random.Next(20, 400));
        await run.Steps.RunAsync("crash", () => run.Site.Nodes.Crash(whileDown));
    }
}

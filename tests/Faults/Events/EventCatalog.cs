namespace ActorBroker.FaultHarness;

/// <summary>The events that a row can name. Each consists of steps, after which every workload must make progress.</summary>
/// <param name="earlier">The last release's program.</param>
/// <param name="program">The program under test.</param>
internal sealed class EventCatalog(ISite site, Steps steps, string earlier, string program, DirectoryMoves moves, Random random)
{
    private readonly Nodes nodes = site.Nodes;

    private SecuredCluster Cluster => site as SecuredCluster ?? throw new ArgumentException("This event needs the site 'secured'.");

    /// <exception cref="ArgumentException">There is no such event.</exception>
    public Func<Task> Find(string name) => name switch
    {
        "upgrade" => () => RollAsync("upgrade", program),
        "roll-back" => () => RollAsync("roll back", earlier),
        "finalize" => () => steps.RunAsync("finalize", () => Cluster.Client.Run(program, "features", "finalize")),
        "kill" => () => DisturbAsync("kill", id => nodes.Signal(id, "KILL"), "restart", id => nodes.Replace(id, program)),
        "pause" => () => DisturbAsync("pause", id => nodes.Signal(id, "STOP"), "resume", id => nodes.Signal(id, "CONT")),
        "cut" => () => DisturbAsync("cut off", Cluster.Network.Cut, "reconnect", Cluster.Network.Heal),
        "crash" => () => CrashAsync(TearSometimes),
        "crash-moving" => CrashMovingAsync,
        "moves-end" => AwaitMovesAsync,
        _ => throw new ArgumentException($"There is no event '{name}'."),
    };

    private async Task RollAsync(string verb, string target)
    {
        foreach (var id in nodes.Ids)
        {
            await steps.RunAsync($"{verb} node {id}", () => nodes.Roll(id, target));
        }
    }

    /// <summary>Disturbs the controller. As the oldest member, it has also taken over partitions and tasks from the other nodes.</summary>
    private async Task DisturbAsync(string fault, Action<int> inject, string recovery, Action<int> recover)
    {
        var id = await Cluster.FindControllerAsync();
        try
        {
            await steps.RunAsync($"{fault} node {id}", () => inject(id), absent: id);
        }
        catch (TimeoutException)
        {
            // The audit needs a healed cluster.
            recover(id);
            throw;
        }

        await steps.RunAsync($"{recovery} node {id}", () => recover(id));
    }

    /// <summary>Kills the node at a random moment of the load.</summary>
    private async Task CrashAsync(Action whileDown)
    {
        await Task.Delay(random.Next(20, 400));
        await steps.RunAsync("crash", () => nodes.Crash(whileDown));
    }

    private void TearSometimes()
    {
        if (random.Next(3) == 0)
        {
            TornTail.Append(nodes.DataOf(1), PipelinedWorkload.Topic, random);
        }
    }

    private Task CrashMovingAsync()
    {
        moves.Start(nodes, random);
        return CrashAsync(moves.CountInterrupted);
    }

    private Task AwaitMovesAsync() => Nodes.Await("moves were interrupted, and one has ended", () =>
        Task.FromResult(moves.Interrupted > 0 && nodes.LogOf(1).Contains(" was moved from ", StringComparison.Ordinal)));
}

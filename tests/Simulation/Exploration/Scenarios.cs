using System.Collections.Concurrent;
using System.Diagnostics;
using static Simulation.Exploration.StepKind;

namespace Simulation.Exploration;

/// <summary>The bounds up to which replication and the quorum are explored.</summary>
internal static class Scenarios
{
    private static readonly ClusterSetup NoSyncs = new(Syncing: 0);
    private static readonly ClusterSetup LeaderSyncs = new(Syncing: 1);
    private static readonly ClusterSetup AllSync = new(Syncing: 3);
    private static readonly ClusterSetup Unfenced = new(Syncing: 0, MissesRestarts: true);

    private static Scenario[] Small =>
    [
        Replication("network", NoSyncs, new(2, Write), new(1, StepKind.Network)),
        Replication("network-syncs", AllSync, new(2, Write), new(1, StepKind.Network)),
        Replication("mixed-modes", LeaderSyncs, new(2, Write), new(1, Throw)),
        Replication("timeout", NoSyncs, new(1, Write), new(1, StepKind.Timeout)),
        Replication("group-commit", AllSync, new(1, Write), new(1, Fence | Kill | PowerCut)),
        Replication("failover", NoSyncs, new(2, Write), new(1, Fence)),
        Replication("restart", NoSyncs, new(1, Write), new(1, Kill | PowerCut | Wipe | Restore)),
        Replication("unfenced", Unfenced, new(1, Write), new(1, Kill | PowerCut | Wipe | Restore)),
        Replication("deletion", NoSyncs, new(1, Write), new(1, Delete), new(1, Fence)),
        Replication("outage", NoSyncs, new(1, Outage), new(1, PowerCut | Wipe | Restore)) with { InitialWrites = 1, MaxSteps = 10 },
        Quorum("network", new(2, Write), new(1, StepKind.Network | Kill | PowerCut)),
        Quorum("timeout", new(1, Write), new(1, StepKind.Timeout), new(1, Lose)),
        Quorum("election", new(1, Write), new(1, Election)),
        Quorum("damage", new(1, Election), new(1, Wipe)) with { InitialWrites = 1 },
        Quorum("restore", new(1, Write), new(1, Election), new(1, Restore)),
    ];

    private static Scenario[] Large =>
    [
        Replication("network-timeout", NoSyncs, new(2, Write), new(1, StepKind.Network), new(1, StepKind.Timeout)),
        Replication("failover-network", NoSyncs, new(1, Write), new(1, Fence), new(1, StepKind.Network)),
        Replication("failover-throw", NoSyncs, new(1, Write), new(1, Fence), new(1, Throw)),
        Replication("failover-timeout", NoSyncs, new(1, Write), new(1, Fence), new(1, StepKind.Timeout)) with { MaxSteps = 22 },
        Replication("failover-loss", NoSyncs, new(1, Write), new(1, Fence), new(1, Wipe)) with { MaxSteps = 16 },
        Replication("outage-restore", NoSyncs, new(1, Outage), new(1, Restore)) with { InitialWrites = 1, MaxSteps = 18 },
        Replication("unfenced-failover", Unfenced, new(1, Fence), new(1, Restore)) with { InitialWrites = 2, MaxSteps = 23 },
        Replication("unfenced-writes", Unfenced, new(1, Write), new(1, Fence), new(1, Restore)) with { MaxSteps = 20 },
        Replication("failover-deletion", NoSyncs, new(2, Write), new(1, Fence), new(1, Delete)),
        Replication("two-failovers", NoSyncs, new(1, Write), new(2, Fence)) with { MaxSteps = 19 },
        Quorum("election-writes", new(2, Write), new(1, Election)),
        Quorum("election-network", new(1, Write), new(1, Election), new(1, StepKind.Network)),
        Quorum("election-crash", new(1, Write), new(1, Election), new(1, Kill | PowerCut)),
        Quorum("election-damage", new(1, Write), new(1, Election), new(1, Wipe)) with { MaxSteps = 28 },
        Quorum("two-elections", new(1, Write), new(2, Election)) with { MaxSteps = 17 },
    ];

    /// <summary>Explores the scenarios, prints the outcome of each, and returns the exit code.</summary>
    public static int Run(bool isLarge, bool untilFailure)
    {
        var outcomes = new ConcurrentBag<Outcome>();
        var scenarios = Partitioner.Create(isLarge ? [.. Small, .. Large] : Small, EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(scenarios, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, (scenario, loop) =>
        {
            var clock = Stopwatch.StartNew();
            var outcome = new Explorer(scenario).Run();
            outcomes.Add(outcome);
            Console.WriteLine(Describe(scenario, outcome, clock.Elapsed));
            if (untilFailure && outcome.Failure is not null)
            {
                loop.Stop();
            }
        });
        var failed = outcomes.Count(static outcome => outcome.Failure is not null);
        Console.WriteLine($"{outcomes.Sum(static outcome => (long)outcome.States):N0} states");
        Console.WriteLine($"{outcomes.Count - failed} passed, {failed} failed");
        return failed == 0 ? 0 : 1;
    }

    private static string Describe(Scenario scenario, Outcome outcome, TimeSpan took) => outcome.Failure is { } failure
        ? $"scenario {scenario.Name} failed after {outcome.Steps} steps: {failure}"
        : $"scenario {scenario.Name} ({string.Join(", ", scenario.Budgets)}): {outcome.States:N0} states, "
            + $"{(outcome.IsCut ? "cut" : "complete")} at {outcome.Steps} steps, {took.TotalSeconds:F1} s";

    private static Scenario Replication(string name, ClusterSetup setup, params Budget[] budgets)
    {
        var brokers = Enumerable.Range(0, Broker.Count).Select(Func<Process> (index) => () => new Broker(index, index < setup.Syncing));
        Func<Process>[] processes = [.. brokers, () => new PartitionController(setup.MissesRestarts)];
        return new Scenario($"replication/{name}", processes, ReplicationLaws.Check, budgets)
        {
            CheckProgress = ReplicationLaws.CheckProgress,
        };
    }

    private static Scenario Quorum(string name, params Budget[] budgets)
    {
        // Only a restored voter needs the wait. With every other fault, an election must be safe without it.
        var awaitsRestarted = budgets.Any(static budget => budget.Kinds.HasFlag(Restore));
        var voters = Enumerable.Range(0, Voter.Count).Select(Func<Process> (index) => () => new Voter(index, awaitsRestarted));
        return new Scenario($"quorum/{name}", [.. voters], QuorumLaws.Check, budgets) { CheckProgress = QuorumLaws.CheckProgress };
    }

    /// <param name="Syncing">The number of brokers that use group commit, starting with the first leader.</param>
    /// <param name="MissesRestarts">See <see cref="PartitionController"/>.</param>
    private sealed record ClusterSetup(int Syncing, bool MissesRestarts = false);
}

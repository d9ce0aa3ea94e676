namespace Simulation.Exploration;

/// <summary>The kinds of steps that a scenario limits. Deliveries, completed flushes and a broker's return are unlimited.</summary>
[Flags]
internal enum StepKind
{
    Unlimited = 0,
    Write = 1 << 0,
    Delete = 1 << 1,

    /// <summary>All timers of one node expire.</summary>
    Timeout = 1 << 2,

    /// <summary>A voter starts a new term as the controller, whether or not another one is running.</summary>
    Election = 1 << 3,

    /// <summary>The controller fences a broker that is still running.</summary>
    Fence = 1 << 4,
    Lose = 1 << 5,
    Duplicate = 1 << 6,

    /// <summary>A message overtakes earlier messages on its link.</summary>
    Reorder = 1 << 7,

    /// <summary>The replica throws and restarts in a process that keeps running.</summary>
    Throw = 1 << 8,
    Kill = 1 << 9,
    PowerCut = 1 << 10,

    /// <summary>The node restarts without some or all of its records, and can tell that.</summary>
    Wipe = 1 << 11,

    /// <summary>The node restarts from an older copy of its files, and cannot tell that.</summary>
    Restore = 1 << 12,

    /// <summary>The controller fences all brokers.</summary>
    Outage = 1 << 13,

    Network = Lose | Duplicate | Reorder,
}

/// <summary>Allows a schedule this number of steps of these kinds in total.</summary>
internal readonly record struct Budget(int Count, StepKind Kinds)
{
    public override string ToString() => $"{Count} {Kinds.ToString().Replace(", ", "|", StringComparison.Ordinal)}";
}

/// <summary>Processes, their laws, and the bound up to which all of their schedules run.</summary>
/// <param name="Create">Creates the processes. They run without faults until they are idle, where the schedules start.</param>
/// <param name="Check">Throws <see cref="LawBrokenException"/> if the processes' states violate a law.</param>
/// <param name="Budgets">At most eight, each of at most 15 steps, and with disjoint kinds.</param>
internal sealed record Scenario(string Name, Func<Process>[] Create, Action<Process[]> Check, Budget[] Budgets)
{
    /// <summary>Gets the length at which schedules are cut. Each delivery, fault and other step counts.</summary>
    public int MaxSteps { get; init; } = int.MaxValue;

    /// <summary>Gets the number of writes that the first process commits before the schedules start.</summary>
    public int InitialWrites { get; init; }

    /// <summary>Gets the check of the idle states that no step but writes has led to.</summary>
    public Action<Process[]> CheckProgress { get; init; } = static _ => { };
}

using System.Diagnostics;

namespace ActorBroker.FaultHarness;

/// <summary>Events that run other events, or that concern the checks.</summary>
internal static class CompoundEvents
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMinutes(2);

    private static readonly string[] BrokerFaults =
    [
        "kill:leader:1", "kill:controller:1", "kill:voter:1", "kill-two", "freeze:leader:6000:9000", "restart-each", "wipe", "bounce:all",
        "shift-clocks", "cut:leader:3", "cut:leader:3:out", "cut:leader:3:in", "cut:controller:3", "cut-between:controller:leader:6",
        "cut-between:leader:any:6",
    ];

    private static readonly string[] CoordinatorFaults =
        ["kill:coordinator:1", "freeze:coordinator:6000:9000", "cut-coordinator", "move-partitions", "lose-tail"];

    /// <summary>The brief cut heals at about the time when the other nodes detect it.</summary>
    private static readonly string[] RegistryFaults =
    [
        "kill:registry", "cut:registry", "kill:non-registry", "bounce:registry", "cut:non-registry", "bounce:all",
        "cut-briefly:registry:300:2000",
    ];

    /// <summary>Injects random faults for a time, and runs the workloads' own checks every two minutes.</summary>
    [Event("random")]
    public static async Task RandomAsync(Run run, double minutes)
    {
        var faults = FaultsOf(run);
        var (clock, sinceCheck) = (Stopwatch.StartNew(), Stopwatch.StartNew());
        while (clock.Elapsed.TotalMinutes < minutes)
        {
            if (sinceCheck.Elapsed > CheckInterval)
            {
                await CheckAsync(run);
                sinceCheck.Restart();
            }

            await run.RunEventAsync(faults[run.Random.Next(faults.Length)]);
        }
    }

    /// <summary>Injects each fault of <c>random</c> once.</summary>
    [Event("each-fault")]
    public static async Task EachFaultAsync(Run run)
    {
        foreach (var fault in FaultsOf(run))
        {
            await run.RunEventAsync(fault);
        }
    }

    /// <summary>Cycles through the faults of the registry's writer and of the other nodes, and checks all nodes after each.</summary>
    [Event("registry-faults")]
    public static async Task RegistryFaultsAsync(Run run, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            await run.RunEventAsync(RegistryFaults[round % RegistryFaults.Length]);
            await CheckAsync(run);
        }
    }

    [Event("check")]
    public static Task CheckAsync(Run run) =>
        run.Steps.AwaitAsync(
            "check", () => Task.WhenAll(run.Workloads.Select(static one => Task.Run(() => one.CheckAsync(isFinal: false)))));

    /// <summary>Makes the row pass only if it ends as unsafe.</summary>
    [Event("expect-unsafe")]
    public static Task ExpectUnsafeAsync(Run run)
    {
        run.Expected = Verdict.Unsafe;
        return Task.CompletedTask;
    }

    private static string[] FaultsOf(Run run) =>
        run.Workloads.OfType<CheckedWorkload>().Any() ? [.. BrokerFaults, .. CoordinatorFaults] : BrokerFaults;
}

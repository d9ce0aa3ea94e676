using System.Diagnostics;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>Runs the steps of events, and requires every workload to make progress after each.</summary>
internal sealed class Steps(ISite site, IReadOnlyList<Workload> workloads, TimeSpan timeout, CheckReport report)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Gets the workloads that have made no progress after a step.</summary>
    public HashSet<Workload> Stalled { get; } = [];

    /// <summary>Polls until the list is empty or the timeout has passed, and returns what remains.</summary>
    public static async Task<List<T>> AwaitEmptyAsync<T>(Func<List<T>> findPending, TimeSpan timeout)
    {
        var clock = Stopwatch.StartNew();
        while (findPending().Count > 0 && clock.Elapsed < timeout)
        {
            await Task.Delay(PollInterval);
        }

        return findPending();
    }

    /// <summary>Returns the lanes that do not complete a new message in time.</summary>
    public static Task<List<int>> FindStalledLanesAsync(Workload workload, IReadOnlyList<int> available, TimeSpan timeout)
    {
        var position = workload.History.Position;
        return AwaitEmptyAsync(
            () => workload.LanesOf(available).Where(lane => !workload.History.HasProgressed(lane, position)).ToList(), timeout);
    }

    /// <summary>Makes a node unavailable in one step, and recovers it in another. The audit needs it, so a stall recovers it too.</summary>
    public async Task DisturbAsync(int id, string fault, Action<int> inject, string recovery, Action<int> recover)
    {
        try
        {
            await RunAsync($"{fault} node {id}", () => inject(id), absent: id);
        }
        catch (TimeoutException)
        {
            recover(id);
            throw;
        }

        await RunAsync($"{recovery} node {id}", () => recover(id));
    }

    /// <summary>Runs a step whose cause blocks its thread.</summary>
    public Task RunAsync(string name, Action cause, int? absent = null) =>
        AwaitAsync(name, () => Task.Factory.StartNew(cause, TaskCreationOptions.LongRunning), absent);

    /// <param name="absent">The node that the step makes unavailable.</param>
    /// <exception cref="TimeoutException">A workload or the cluster has stalled.</exception>
    public async Task AwaitAsync(string name, Func<Task> cause, int? absent = null)
    {
        var started = DateTime.UtcNow;
        var clock = Stopwatch.StartNew();
        await cause();
        List<int> available = [.. site.Nodes.Ids.Where(id => id != absent)];
        var results = await Task.WhenAll(workloads.Select(async workload =>
            (Workload: workload, Lanes: await FindStalledLanesAsync(workload, available, timeout), Seconds: clock.Elapsed.TotalSeconds)));
        var failures = Array.FindAll(results, static result => result.Lanes.Count > 0);
        Stalled.UnionWith(failures.Select(static failure => failure.Workload));
        if (failures.Length > 0)
        {
            var details = failures.Select(static one =>
                $"{one.Workload.Name} in lanes {string.Join(", ", one.Lanes)} (last error: {one.Workload.Errors.LastOrDefault()})");
            throw new TimeoutException(
                $"no progress for {timeout.TotalSeconds} s after '{name}' at {started:HH:mm:ss}: {string.Join("; ", details)}");
        }

        await site.AwaitHealthyAsync(available);
        var slowest = results.OrderByDescending(static result => result.Seconds).Take(4)
            .Select(static result => $"{result.Workload.Name} {result.Seconds:0} s");
        report.Add(name, true, $"at {started:HH:mm:ss}, for {clock.Elapsed.TotalSeconds:0} s; slowest: {string.Join(", ", slowest)}");
    }
}

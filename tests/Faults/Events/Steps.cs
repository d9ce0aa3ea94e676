using System.Diagnostics;
using ActorBroker.Client;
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

    /// <summary>Polls until nothing is pending. A query that fails because a node is unavailable is repeated.</summary>
    /// <exception cref="TimeoutException">Something is still pending. The message lists it.</exception>
    public static async Task RequireAsync(string condition, Func<IEnumerable<string>> findPending, TimeSpan timeout)
    {
        var clock = Stopwatch.StartNew();
        while (Find() is [_, ..] pending)
        {
            if (clock.Elapsed > timeout)
            {
                throw new TimeoutException($"not within {timeout.TotalSeconds} s: {condition}: {string.Join("; ", pending)}");
            }

            await Task.Delay(PollInterval);
        }

        List<string> Find()
        {
            try
            {
                return [.. findPending().Take(5)];
            }
            catch (Exception error) when (error is KafkaException or IOException)
            {
                return [error.Message];
            }
        }
    }

    /// <summary>Returns the lanes that do not complete a new message in time.</summary>
    public static Task<List<int>> FindStalledLanesAsync(Workload workload, IReadOnlyList<int> available, TimeSpan timeout)
    {
        var position = workload.History.Position;
        return AwaitEmptyAsync(() => workload.LanesOf(available).Where(IsStalled).ToList(), timeout);

        bool IsStalled(int lane) => !workload.HasFailed && !workload.History.HasProgressed(lane, position);
    }

    /// <summary>Makes a node unavailable in one step, and recovers it in another. The audit needs it, so a stall recovers it too.</summary>
    public Task DisturbAsync(int id, string fault, Action<int> inject, string recovery, Action<int> recover) =>
        DisturbAsync([id], fault, () => inject(id), recovery, () => recover(id), TimeSpan.Zero);

    /// <param name="hold">How long the fault lasts after the cluster has continued without the nodes.</param>
    public async Task DisturbAsync(int[] ids, string fault, Action inject, string recovery, Action recover, TimeSpan hold)
    {
        var subject = $"node {string.Join(", ", ids)}";
        try
        {
            await AwaitWithoutAsync($"{fault} {subject}", () => RunBlockingAsync(inject), ids);
            await Task.Delay(hold);
        }
        catch
        {
            recover();
            throw;
        }

        await RunAsync($"{recovery} {subject}", recover);
    }

    /// <summary>Runs a step in which every workload must continue while a fault lasts, although no particular node gives way.</summary>
    public Task HoldAsync(string name, Action inject, Action recover, TimeSpan hold) => AwaitAsync(name, async () =>
    {
        inject();
        try
        {
            await Task.Delay(hold);
            await AwaitProgressAsync(name);
        }
        finally
        {
            recover();
        }
    });

    /// <summary>Runs a step whose cause blocks its thread.</summary>
    public Task RunAsync(string name, Action cause, int? absent = null) => AwaitAsync(name, () => RunBlockingAsync(cause), absent);

    /// <param name="absent">The node that the step makes unavailable.</param>
    /// <exception cref="TimeoutException">A workload or the cluster has stalled.</exception>
    public Task AwaitAsync(string name, Func<Task> cause, int? absent = null) =>
        AwaitWithoutAsync(name, cause, absent is { } id ? [id] : []);

    /// <param name="absent">The nodes that are unavailable after the step.</param>
    public async Task AwaitWithoutAsync(string name, Func<Task> cause, int[] absent)
    {
        await Task.WhenAll(workloads.Select(static workload => workload.BeforeStepAsync()));
        var started = DateTime.UtcNow;
        var clock = Stopwatch.StartNew();
        await cause();
        var slowest = await AwaitProgressAsync(name, absent, started);
        await site.AwaitHealthyAsync([.. site.Nodes.Ids.Except(absent)]);
        if (absent is not [])
        {
            // A node that is shutting down may have served the first messages itself.
            await AwaitProgressAsync(name, absent, started);
        }

        report.Add(name, true, $"at {started:HH:mm:ss}, for {clock.Elapsed.TotalSeconds:0} s; slowest: {slowest}");
    }

    /// <summary>Waits until every workload has made progress, within a step.</summary>
    public Task AwaitProgressAsync(string name) => AwaitProgressAsync(name, [], DateTime.UtcNow);

    private static Task RunBlockingAsync(Action action) => Task.Factory.StartNew(action, TaskCreationOptions.LongRunning);

    /// <summary>Returns the slowest workloads with their times.</summary>
    private async Task<string> AwaitProgressAsync(string name, int[] absent, DateTime started)
    {
        List<int> available = [.. site.Nodes.Ids.Except(absent)];
        var results = await Task.WhenAll(workloads.Select(async workload =>
            (Workload: workload, Lanes: await FindStalledLanesAsync(workload, available, timeout), Time: DateTime.UtcNow - started)));
        var failures = Array.FindAll(results, static result => result.Lanes.Count > 0);
        Stalled.UnionWith(failures.Select(static failure => failure.Workload));
        if (workloads.FirstOrDefault(static workload => workload.HasFailed) is { } failed)
        {
            throw new AnomalyException($"{failed.Name} found an anomaly during '{name}' at {started:HH:mm:ss}");
        }

        if (failures.Length > 0)
        {
            var details = failures.Select(static one =>
                $"{one.Workload.Name} in lanes {string.Join(", ", one.Lanes)} (last error: {one.Workload.Errors.LastOrDefault()})");
            throw new TimeoutException(
                $"no progress for {timeout.TotalSeconds} s after '{name}' at {started:HH:mm:ss}: {string.Join("; ", details)}");
        }

        return string.Join(", ", results.OrderByDescending(static result => result.Time).Take(4)
            .Select(static result => $"{result.Workload.Name} {result.Time.TotalSeconds:0} s"));
    }
}

/// <summary>Ends a row as unsafe. An event throws it when the cluster has broken a promise, and never because of a timeout.</summary>
internal sealed class AnomalyException(string message) : Exception(message);

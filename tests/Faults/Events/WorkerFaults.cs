using System.Diagnostics;

namespace ActorBroker.FaultHarness;

/// <summary>Disturbs the nodes and connectors of a <see cref="PipelineWorkload"/>. Changes must arrive while a node is away.</summary>
internal sealed class WorkerFaults(Run run, WorkerCluster cluster, PipelineWorkload pipeline)
{
    private int AnyBroker => run.Random.Next(cluster.Nodes.Count) + 1;

    private int AnyWorker => cluster.Workers[run.Random.Next(cluster.Workers.Count)];

    /// <summary>Injects each fault of the cluster and of the pipeline once, and then random ones for a time.</summary>
    [Event("connect-faults")]
    public static Task InjectAsync(Run run, WorkerCluster cluster, int minutes = 0) =>
        new WorkerFaults(run, cluster, run.Workloads.OfType<PipelineWorkload>().Single()).InjectAsync(minutes);

    private async Task InjectAsync(int minutes)
    {
        Func<Task>[] faults =
        [
            () => KillAsync(Signal.Kill, cluster.Workers[0]), () => KillAsync(Signal.Kill, AnyBroker), PauseConnectorsAsync,
            () => KillAsync(Signal.Kill, cluster.Workers[^1]), KillAllAsync, PauseWorkerAsync, () => KillAsync(Signal.Terminate, AnyWorker),
            () => KillAsync(Signal.Kill, AnyWorker, AnyBroker),
            .. pipeline.Faults.Select(name => (Func<Task>)(() => run.Steps.AwaitAsync(name, () => pipeline.CallAsync("inject", name)))),
        ];
        var clock = Stopwatch.StartNew();
        for (var count = 0; count < faults.Length || clock.Elapsed.TotalMinutes < minutes; count++)
        {
            await AwaitTasksAsync("the tasks are spread evenly", static counts => counts.Max() - counts.Min() <= 1);
            await Task.Delay(run.Random.Next(500, minutes == 0 ? 1500 : 15_000));
            await faults[count < faults.Length ? count : run.Random.Next(faults.Length)]();
        }

        var exited = cluster.Nodes.Ids.Concat(cluster.Workers).Where(id => !cluster.Nodes.ProcessOf(id).IsAlive);
        pipeline.History.ExpectNone(exited, "nodes have exited by themselves");
    }

    private async Task KillAsync(Signal signal, params int[] ids)
    {
        var subject = $"node {string.Join(", ", ids)}";
        try
        {
            await run.Steps.AwaitAsync($"{signal.ToString().ToLowerInvariant()} {subject}", () => TakeOutAsync(signal, ids));
        }
        finally
        {
            await cluster.RestartAsync(ids);
        }
    }

    private Task KillAllAsync() => run.Steps.AwaitAsync("kill and restart all nodes", () =>
    {
        int[] ids = [.. cluster.Nodes.Ids, .. cluster.Workers];
        cluster.Workers.Clear();
        Send(Signal.Kill, ids);
        return cluster.RestartAsync(ids);
    });

    /// <summary>Freezes a worker until its tasks have moved and written newer changes, and then lets its old tasks continue.</summary>
    private async Task PauseWorkerAsync()
    {
        var id = AnyWorker;
        try
        {
            await run.Steps.AwaitAsync($"pause node {id}", () => TakeOutAsync(Signal.Pause, [id]));
        }
        finally
        {
            Send(Signal.Resume, [id]);
            cluster.Workers.Add(id);
        }
    }

    private Task PauseConnectorsAsync() => run.Steps.AwaitAsync("pause and resume the connectors", async () =>
    {
        await PutAsync("pause");
        await Retry.UntilAsync("all tasks pause", async () => (await cluster.ListTasksAsync()).All(static task => task.State == "PAUSED"));
        await Task.Delay(TimeSpan.FromSeconds(3));
        await PutAsync("resume");

        Task PutAsync(string verb) =>
            Task.WhenAll(pipeline.Connectors.Select(name => cluster.CallAsync(HttpMethod.Put, $"connectors/{name}/{verb}")));
    });

    private async Task TakeOutAsync(Signal signal, int[] ids)
    {
        var clock = Stopwatch.StartNew();
        Send(signal, ids);
        if (cluster.Workers.RemoveAll(ids.Contains) > 0)
        {
            await AwaitTasksAsync("the other workers run all tasks", static _ => true);
            Console.WriteLine($"the other workers run all tasks after {clock.Elapsed.TotalSeconds:0.0} s");
        }
    }

    /// <param name="isSpread">Takes the number of running tasks on each worker.</param>
    private Task AwaitTasksAsync(string what, Func<List<int>, bool> isSpread) => Retry.UntilAsync(what, async () =>
    {
        var tasks = await cluster.ListTasksAsync();
        var counts = cluster.Workers.ConvertAll(id => tasks.Count(task => task == ("RUNNING", $"node-{id}")));
        return counts.Sum() == pipeline.TaskCount && isSpread(counts);
    });

    private void Send(Signal signal, int[] ids) => Signals.Send(signal, [.. ids.Select(cluster.Nodes.ProcessOf)]);
}

using ActorBroker.FaultHarness;

if (args is [StreamsInstance.Command, .. var instanceArguments])
{
    return await ShopTopology.RunAsync(instanceArguments);
}

if (args is [HostProcess.Command, var group, var journal, var kind, .. var properties])
{
    await WorkerHost.RunAsync(group, journal, isBatch: kind == "batch", properties);
    return 0;
}

// Runs one row. The script `run` builds the programs, and gives this process its own network and process table.
var run = new Run(args);
var (workloads, report) = (run.Workloads, run.Report);
var events = run.Row.Events.Select(word => (Name: word, RunAsync: Catalog.Bind<EventAttribute, Task>(word, run))).ToList();

Nodes.Limit = run.Timeout;

// Raw connections and commands block their threads, which must not delay the other clients.
ThreadPool.SetMinThreads(32, 32);
using var stop = new CancellationTokenSource();
var load = Task.CompletedTask;
var (ending, interruption) = await RunEventsAsync();
var verdicts = await Task.WhenAll(workloads.Select(workload => Task.Run(() => AuditAsync(workload))));
var verdict = verdicts.Append(ending).Max();
report.Add($"verdict: {Word(verdict)}", verdict == run.Expected, $"seed {run.Seed}{(interruption is null ? "" : $"; {interruption}")}");

var errors = workloads.SelectMany(static workload => workload.Errors).Order(StringComparer.Ordinal);
await File.WriteAllLinesAsync(Path.Combine(run.Logs, "clients.log"), errors);
await stop.CancelAsync();
await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(5)));
report.Close();
return report.ExitCode;

// Also returns why the row ended early, or null. After the first stall, later events would only time out too.
async Task<(Verdict, string?)> RunEventsAsync()
{
    try
    {
        NodeTls.Configure(run);
        await run.Site.StartAsync(run.FirstProgram);

        // One at a time: on a slow disk, a dozen services that create their topics together exceed their own request timeouts.
        foreach (var workload in workloads)
        {
            await Task.Run(workload.CreateAsync);
        }

        await run.Steps.RunAsync("start the load", () => load = Task.WhenAll(workloads.Select(RunLoadAsync)));
        foreach (var (name, runAsync) in events)
        {
            await runAsync();
            foreach (var workload in workloads)
            {
                workload.History.Add(new(EntryKind.Event, name));
            }
        }

        return (Verdict.Passed, null);
    }
    catch (AnomalyException anomaly)
    {
        return (Verdict.Unsafe, anomaly.Message);
    }
    catch (Exception error)
    {
        return (Verdict.Stalled, error is TimeoutException ? error.Message : error.ToString());
    }
}

// A client that has ended stalls its workload, whose last error then names the cause.
async Task RunLoadAsync(Workload workload)
{
    try
    {
        await workload.RunAsync(stop.Token);
    }
    catch (Exception error)
    {
        workload.LogError("the load has ended", error);
    }
}

async Task<Verdict> AuditAsync(Workload workload)
{
    var history = workload.History;
    var stall = history.Position == 0 ? "it did not start" : await new Audit(workload, [.. run.Site.Nodes.Ids], run.Timeout).RunAsync();
    var (result, anomalies) = Checker.Judge(history, stall is not null || run.Steps.Stalled.Contains(workload));
    if (result != Verdict.Passed)
    {
        history.Save(Path.Combine(run.Logs, $"{workload.Name}.jsonl"));
    }

    object?[] details = [$"{history.Acknowledged.Count} acknowledged", workload.Summary, stall, .. anomalies];
    lock (report)
    {
        report.Add($"{workload.Name}: {Word(result)}", result == run.Expected, string.Join("; ", details.OfType<object>()));
    }

    return result;
}

static string Word(Verdict verdict) => verdict.ToString().ToLowerInvariant();

using ActorBroker.FaultHarness;

if (args is [StreamsInstance.Command, .. var instanceArguments])
{
    return await ShopTopology.RunAsync(instanceArguments);
}

// Runs one row. The script `run` builds the programs, and gives this process its own network and process table.
var run = new Run(args);
var (workloads, report) = (run.Workloads, run.Report);
var events = run.Row.Events.Select(word => (Name: word, RunAsync: Catalog.Bind<EventAttribute, Task>(word, run))).ToList();

using var stop = new CancellationTokenSource();
var load = Task.CompletedTask;
var interruption = await RunEventsAsync();
var verdicts = await Task.WhenAll(workloads.Select(workload => Task.Run(() => AuditAsync(workload))));
var verdict = verdicts.Append(interruption is null ? Verdict.Passed : Verdict.Stalled).Max();
report.Add($"verdict: {Word(verdict)}", verdict == Verdict.Passed, $"seed {run.Seed}{(interruption is null ? "" : $"; {interruption}")}");

var errors = workloads.SelectMany(static workload => workload.Errors).Order(StringComparer.Ordinal);
await File.WriteAllLinesAsync(Path.Combine(run.Logs, "clients.log"), errors);
await stop.CancelAsync();
await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(5)));
report.Close();
return report.ExitCode;

// Returns why the row ended early, or null. After the first stall, later events would only time out too.
async Task<string?> RunEventsAsync()
{
    try
    {
        await run.Site.StartAsync(run.FirstProgram);
        await Task.WhenAll(workloads.Select(static workload => Task.Run(workload.CreateAsync)));
        await run.Steps.RunAsync("start the load", () => load = Task.WhenAll(workloads.Select(workload => workload.RunAsync(stop.Token))));
        foreach (var (name, runAsync) in events)
        {
            await runAsync();
            foreach (var workload in workloads)
            {
                workload.History.Add(new(EntryKind.Event, name));
            }
        }

        return null;
    }
    catch (Exception error)
    {
        return error is TimeoutException ? error.Message : error.ToString();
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

    string?[] details = [$"{history.Acknowledged.Count} acknowledged", stall, .. anomalies.Select(static anomaly => anomaly.ToString())];
    lock (report)
    {
        report.Add($"{workload.Name}: {Word(result)}", result == Verdict.Passed, string.Join("; ", details.OfType<string>()));
    }

    return result;
}

static string Word(Verdict verdict) => verdict.ToString().ToLowerInvariant();

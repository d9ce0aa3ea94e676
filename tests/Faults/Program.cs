using ActorBroker.FaultHarness;
using ActorBroker.Harness;

// Runs one row. The script `run` builds the programs, and gives this process its own network and process table.
var options = new Options(args, "row", "work", "logs", "program", "earlier", "config", "seed", "timeout", "launcher");
var (work, logs, program) = (options.Text("work", ""), options.Text("logs", ""), options.Text("program", ""));
var first = options.Text("earlier", program);
var timeout = TimeSpan.FromSeconds(options.Number("timeout", 180));
var seed = options.Number("seed", Random.Shared.Next(100_000));
var random = new Random(seed);

var row = Scenario.Find(options.Text("row", ""));
var moves = new DirectoryMoves(work);
var site = row.CreateSite(work, options.Text("config", ""), options.Text("launcher", "deploy/local-cluster"), moves);
var workloads = row.CreateWorkloads(site, first, random);
var report = new CheckReport(row.Name);
var steps = new Steps(site, workloads, timeout, report);
var catalog = new EventCatalog(site, steps, first, program, moves, random);
var events = row.Events.Select(name => (Name: name, RunAsync: catalog.Find(name))).ToList();

using var stop = new CancellationTokenSource();
var load = Task.CompletedTask;
var interruption = await RunEventsAsync();
var verdicts = await Task.WhenAll(workloads.Select(workload => Task.Run(() => AuditAsync(workload))));
var verdict = verdicts.Append(interruption is null ? Verdict.Passed : Verdict.Stalled).Max();
report.Add($"verdict: {Word(verdict)}", verdict == Verdict.Passed, $"seed {seed}{(interruption is null ? "" : $"; {interruption}")}");

await File.WriteAllLinesAsync(Path.Combine(logs, "clients.log"), workloads.SelectMany(static one => one.Errors).Order(StringComparer.Ordinal));
await stop.CancelAsync();
await Task.WhenAny(load, Task.Delay(TimeSpan.FromSeconds(5)));
report.Close();
return report.ExitCode;

// Returns why the row ended early, or null. After the first stall, later events would only time out too.
async Task<string?> RunEventsAsync()
{
    try
    {
        await site.StartAsync(first);
        await Task.WhenAll(workloads.Select(static workload => Task.Run(workload.CreateAsync)));
        await steps.RunAsync("start the load", () => load = Task.WhenAll(workloads.Select(workload => workload.RunAsync(stop.Token))));
        foreach (var (name, runAsync) in events)
        {
            await runAsync();
            Array.ForEach(workloads, workload => workload.History.Add(new(EntryKind.Event, name)));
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
    var stall = history.Position == 0 ? "it did not start" : await new Audit(workload, [.. site.Nodes.Ids], timeout).RunAsync();
    var (result, anomalies) = Checker.Judge(history, stall is not null || steps.Stalled.Contains(workload));
    if (result != Verdict.Passed)
    {
        history.Save(Path.Combine(logs, $"{workload.Name}.jsonl"));
    }

    string?[] details = [$"{history.Acknowledged.Count} acknowledged", stall, .. anomalies.Select(static anomaly => anomaly.ToString())];
    lock (report)
    {
        report.Add($"{workload.Name}: {Word(result)}", result == Verdict.Passed, string.Join("; ", details.OfType<string>()));
    }

    return result;
}

static string Word(Verdict verdict) => verdict.ToString().ToLowerInvariant();

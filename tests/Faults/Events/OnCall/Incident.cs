using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace ActorBroker.FaultHarness;

/// <summary>An ordinary fault. The first finding of <c>doctor</c> must name it, an alert must fire, and its remedy must work.</summary>
/// <param name="Cause">A pattern for the finding's text.</param>
/// <param name="Remedy">A pattern for its advice, which describes what the repair does.</param>
internal sealed record Incident(string Name, string Alert, string Cause, string Remedy)
{
    private static readonly TimeSpan MaxDoctorTime = TimeSpan.FromSeconds(10);

    /// <summary>Returns the findings, each as its text and its advice.</summary>
    public static List<(string What, string Advice)> RunDoctor(Run run)
    {
        var (_, output) = CommandLine.Run(run.Program, run.Site.Nodes.Bootstrap, "doctor", "--json");

        // The progress lines follow the findings.
        return output.StartsWith('[')
            ? [.. JsonNode.Parse(output[..(output.LastIndexOf(']') + 1)])!.AsArray()
                .Select(static finding => ($"{finding!["what"]}", $"{finding["advice"]}"))]
            : [(output, "")];
    }

    public static Task AwaitQuietAsync(Run run) => Steps.RequireAsync(
        "there is no alert and no finding",
        () => Prometheus.ListFiring() is [_, ..] firing ? firing : RunDoctor(run).Select(static finding => finding.What), run.Timeout);

    public Task RunAsync(Run run, Action inject, Action repair) => RunAsync(run, () => Task.Run(inject), _ => Task.Run(repair));

    /// <param name="repair">Gets the advice, which is empty if no finding has named the cause.</param>
    public Task RunAsync(Run run, Func<Task> inject, Func<string, Task> repair) =>
        run.Steps.AwaitAsync($"{Name}: the remedy works", () => CheckAsync(run, inject, repair));

    private async Task CheckAsync(Run run, Func<Task> inject, Func<string, Task> repair)
    {
        await AwaitQuietAsync(run);
        await inject();
        var (slowest, findings) = (TimeSpan.Zero, new List<(string What, string Advice)>());
        var isNamed = await HoldsAsync(run, () =>
        {
            var clock = Stopwatch.StartNew();
            findings = RunDoctor(run);
            slowest = clock.Elapsed > slowest ? clock.Elapsed : slowest;
            return findings is [var (what, advice), ..] && Regex.IsMatch(what, Cause) && Regex.IsMatch(advice, Remedy);
        });
        run.Report.Add($"{Name}: the first finding names it", isNamed, string.Join(" | ", findings.Select(static one => one.What)));
        run.Report.Add($"{Name}: doctor ends in time", slowest < MaxDoctorTime, $"{slowest.TotalSeconds:0.0} s");
        var hasFired = await HoldsAsync(run, () => Prometheus.ListFiring().Contains(Alert));
        run.Report.Add($"{Name}: {Alert} fires", hasFired, string.Join(", ", Prometheus.ListFiring().Distinct()));
        await repair(isNamed ? findings[0].Advice : "");
        await AwaitQuietAsync(run);
    }

    /// <summary>Runs a client until the remedy has been applied, which may have the client fixed instead of the cluster.</summary>
    /// <param name="attempt">One attempt of the client. Its errors are expected.</param>
    /// <param name="repair">Null if the client is corrected; otherwise the client must succeed after it.</param>
    public Task RunClientAsync(Run run, Func<Task> attempt, Action<string>? repair = null)
    {
        var (isStopped, loop) = (false, Task.CompletedTask);
        return RunAsync(run, StartAsync, async advice =>
        {
            if (repair is not null)
            {
                repair(advice);
                await Nodes.Await("the client succeeds", async () => await SucceedsAsync());
            }

            Volatile.Write(ref isStopped, true);
            await loop;
        });

        Task StartAsync()
        {
            loop = Task.Run(async () =>
            {
                while (!Volatile.Read(ref isStopped))
                {
                    await Task.WhenAll(SucceedsAsync(), Task.Delay(300));
                }
            });
            return Task.CompletedTask;
        }

        async Task<bool> SucceedsAsync()
        {
            var running = attempt();
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return running.IsCompletedSuccessfully;
        }
    }

    private static async Task<bool> HoldsAsync(Run run, Func<bool> condition)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < run.Timeout; await Task.Delay(500))
        {
            if (await Task.Run(condition))
            {
                return true;
            }
        }

        return false;
    }
}

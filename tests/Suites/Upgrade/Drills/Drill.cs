using System.Diagnostics;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Drills.Workloads;

namespace ActorBroker.Upgrade.Drills;

/// <summary>Upgrades a cluster under load, kills, pauses and cuts off its controller, and rolls it back.</summary>
/// <param name="release">The last release's program.</param>
/// <param name="program">The program under test.</param>
/// <param name="timeout">The time in which a workload must make progress.</param>
internal sealed class Drill(DrillCluster cluster, string release, string program, TimeSpan timeout)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    private readonly CheckReport report = new("drill");
    private readonly Nodes nodes = cluster.Nodes;

    private readonly Workload[] workloads =
    [
        new ConsumerGroupWorkload(cluster), new TransactionWorkload(cluster), new ShareGroupWorkload(cluster), new AmqpWorkload(cluster),
        new ServiceBusWorkload(cluster), new EventHubsWorkload(cluster), new MqttWorkload(cluster), new RestWorkload(cluster),
        new RegistryWorkload(cluster), new ConnectWorkload(cluster), new SqlWorkload(cluster), new StreamsWorkload(cluster),
        new ConsoleWorkload(cluster), new LinkWorkload(cluster, release), new TieringWorkload(cluster),
    ];

    /// <summary>Returns the exit code. The drill ends at the first event that fails, because later ones would only time out.</summary>
    public async Task<int> RunAsync()
    {
        using var stop = new CancellationTokenSource();
        var load = Task.CompletedTask;
        try
        {
            await cluster.StartAsync(release);
            await Task.WhenAll(workloads.Select(static workload => Task.Run(workload.CreateAsync)));
            await CheckAsync("start the load", () => load = Task.WhenAll(workloads.Select(workload => workload.RunAsync(stop.Token))));
            await RollAsync("upgrade", program);
            var upgraded = workloads.ToDictionary(static workload => workload, static workload => workload.Ledger.Deliveries);
            await DisturbAsync("kill", id => nodes.Signal(id, "KILL"), "restart", id => nodes.Replace(id, program));
            await DisturbAsync("pause", id => nodes.Signal(id, "STOP"), "resume", id => nodes.Signal(id, "CONT"));
            await DisturbAsync("cut off", cluster.Network.Cut, "reconnect", cluster.Network.Heal);
            await RollAsync("roll back", release);
            foreach (var (check, passed, detail) in await Task.WhenAll(workloads.Select(one => AuditAsync(one, upgraded[one]))))
            {
                report.Add(check, passed, detail);
            }
        }
        catch (Exception error)
        {
            report.Add("the drill completes", false, error is TimeoutException ? error.Message : error.ToString());
        }

        var errors = workloads.SelectMany(static workload => workload.Errors).Order(StringComparer.Ordinal);
        await File.WriteAllLinesAsync(Path.Combine(Directory.CreateDirectory(nodes.Directory).FullName, "clients.log"), errors);
        await stop.CancelAsync();
        await Task.WhenAny(load, Task.Delay(StopTimeout));
        report.Close();
        return report.ExitCode;
    }

    private async Task RollAsync(string verb, string target)
    {
        foreach (var id in nodes.Ids)
        {
            await CheckAsync($"{verb} node {id}", () => nodes.Roll(id, target));
        }
    }

    /// <summary>Disturbs the controller. As the oldest member, it has also taken over partitions and tasks from the other nodes.</summary>
    private async Task DisturbAsync(string fault, Action<int> inject, string recovery, Action<int> recover)
    {
        var id = await cluster.FindControllerAsync();
        await CheckAsync($"{fault} node {id}", () => inject(id), absent: id);
        await CheckAsync($"{recovery} node {id}", () => recover(id));
    }

    /// <summary>Causes an event, and waits until every workload has delivered a new message through every available node.</summary>
    private async Task CheckAsync(string name, Action cause, int? absent = null)
    {
        var started = DateTime.UtcNow;
        var clock = Stopwatch.StartNew();
        List<int> available = [.. nodes.Ids.Where(id => id != absent)];
        await Task.Factory.StartNew(cause, TaskCreationOptions.LongRunning);
        var results = await Task.WhenAll(workloads.Select(async workload =>
        {
            var position = workload.Ledger.Position;
            var senders = workload.FollowsLeaders ? [.. nodes.Ids] : available;
            var stalled = await AwaitEmptyAsync(() => senders.FindAll(id => !workload.Ledger.HasProgressed(id, position)));
            return (Workload: workload, Stalled: stalled, Seconds: clock.Elapsed.TotalSeconds);
        }));

        var failures = Array.FindAll(results, static result => result.Stalled.Count > 0);
        foreach (var (workload, stalled, _) in failures)
        {
            var detail = $"no progress of sender {string.Join(", ", stalled)}; last error: {workload.Errors.LastOrDefault() ?? "none"}";
            report.Add($"{name}: {workload.Name}", false, detail);
        }

        if (failures.Length > 0)
        {
            throw new TimeoutException($"Workloads made no progress for {timeout.TotalSeconds} s after the event at {started:HH:mm:ss}.");
        }

        await cluster.AwaitMembersAsync(available);
        await Task.WhenAll(available.Select(cluster.AwaitDenialAsync));
        var slowest = results.OrderByDescending(static result => result.Seconds).Take(4)
            .Select(static result => $"{result.Workload.Name} {result.Seconds:0} s");
        report.Add(name, true, $"at {started:HH:mm:ss}, for {clock.Elapsed.TotalSeconds:0} s; slowest: {string.Join(", ", slowest)}");
    }

    /// <summary>An audit that cannot finish fails only its own workload's check.</summary>
    private async Task<(string Check, bool Passed, string Detail)> AuditAsync(Workload workload, Dictionary<string, int> upgraded)
    {
        var check = $"{workload.Name} delivers {(workload.IsExactlyOnce ? "exactly once" : "at least once")}";
        var clock = Stopwatch.StartNew();
        try
        {
            var (acknowledged, violations) = await FindViolationsAsync(workload, upgraded);
            return (check, violations is "", $"{acknowledged} acknowledged, audited in {clock.Elapsed.TotalSeconds:0} s{violations}");
        }
        catch (Exception error)
        {
            return (check, false, error is TimeoutException ? error.Message : error.ToString());
        }
    }

    /// <summary>Checks the messages that were acknowledged so far. The load continues, so that tiering uploads their segments.</summary>
    /// <param name="upgraded">The deliveries up to the end of the upgrade.</param>
    private async Task<(int Acknowledged, string Violations)> FindViolationsAsync(Workload workload, Dictionary<string, int> upgraded)
    {
        var ledger = workload.Ledger;
        var acknowledged = ledger.Acknowledged;
        var missing = await AwaitEmptyAsync(() => ledger.FindMissing(acknowledged));
        var stored = (await AwaitAuditAsync(workload, "Reading the stored messages", workload.ReadStoredAsync()))?.ToList();
        var storedTwice = (stored ?? []).CountBy(static id => id).Where(static one => one.Value > 1).Select(static one => one.Key);

        // A fault repeats the latest messages. Only a lost position repeats the first message of every sender.
        var deliveries = ledger.Deliveries;
        var first = acknowledged.Where(upgraded.ContainsKey).DistinctBy(static id => id.Split('-')[0]).ToList();
        var hasRewound = !workload.Rereads && first.TrueForAll(id => deliveries[id] > upgraded[id]);
        (string Kind, List<string> Ids)[] findings =
        [
            ("not delivered", missing),
            ("no longer stored", stored is null ? [] : [.. acknowledged.Except(stored)]),
            ("repeated", workload.IsExactlyOnce ? [.. ledger.Repeated.Union(storedTwice)] : []),
            ("unexpected", ledger.FindUnexpected(stored ?? [])),
            ("delivered again from the start", hasRewound ? first : []),
            ("with lost state", await AwaitAuditAsync(workload, "Checking the state", workload.FindLostStateAsync())),
        ];
        var violations = string.Concat(findings.Where(static finding => finding.Ids.Count > 0)
            .Select(static finding => $"; {finding.Ids.Count} {finding.Kind}: {string.Join(' ', finding.Ids.Take(5))}"));
        return (acknowledged.Count, violations);
    }

    /// <summary>A slow machine produces more messages and reads them more slowly, so the timeout applies only to a stall.</summary>
    private async Task<T> AwaitAuditAsync<T>(Workload workload, string step, Task<T> task)
    {
        var audited = workload.Audited;
        while (await Task.WhenAny(task, Task.Delay(timeout)) != task)
        {
            if (workload.Audited == audited)
            {
                throw new TimeoutException($"{step} made no progress for {timeout.TotalSeconds} s, after {audited} messages.");
            }

            audited = workload.Audited;
        }

        return await task;
    }

    /// <summary>Polls until the list is empty or the timeout has passed, and returns what remains.</summary>
    private async Task<List<T>> AwaitEmptyAsync<T>(Func<List<T>> findPending)
    {
        var clock = Stopwatch.StartNew();
        while (findPending().Count > 0 && clock.Elapsed < timeout)
        {
            await Task.Delay(PollInterval);
        }

        return findPending();
    }
}

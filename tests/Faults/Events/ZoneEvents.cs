using System.Diagnostics;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>The everyday faults of a cloud, and the loss of a zone.</summary>
internal static class ZoneEvents
{
    private const int MaxSilenceMs = 5_000;

    /// <summary>Makes each of the nodes' DNS queries take this long, for the rest of the row.</summary>
    [Event("dns-delay")]
    public static Task DelayDnsAsync(Run run, ZonedCluster cluster, int delayMs) =>
        run.Steps.RunAsync($"delay DNS by {delayMs} ms", () => cluster.Names.Delay = TimeSpan.FromMilliseconds(delayMs));

    /// <summary>Pauses or cuts off one random node after another, for up to 5 s. Only a cluster with 1.0.0 may remove one.</summary>
    [Event("blips")]
    public static async Task BlipAsync(Run run, ZonedCluster cluster, double minutes)
    {
        var (blips, taskChanges) = (0, SilenceEvents.CountTaskChanges(cluster));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalMinutes < minutes; blips++)
        {
            var (id, fault) = (run.Random.Next(cluster.Nodes.Count) + 1, run.Random.Next(2) == 0 ? "pause" : "cut");
            var durationMs = Math.Min(run.Random.Next(1_000, 6_000), MaxSilenceMs);
            var (inject, recover) = Outages.ActionsOf(run, cluster, fault);
            await run.Steps.RunAsync($"{fault} node {id} for {durationMs} ms", () =>
            {
                var started = Stopwatch.StartNew();
                inject(id);
                Thread.Sleep(Math.Max(0, durationMs - (int)started.ElapsedMilliseconds));
                recover(id);
            });
            await Task.Delay(SilenceEvents.Aftermath);
            if (run.FirstProgram == run.Program)
            {
                cluster.RequireMembers(cluster.Nodes.Ids);
            }
        }

        Console.WriteLine($"    {blips} silences, {cluster.Nodes.Ids.Sum(cluster.CountRemovals)} removals, "
            + $"{SilenceEvents.CountTaskChanges(cluster) - taskChanges} changes of a task's state");
    }

    /// <summary>Freezes and cuts off the controller's zone. Every partition must accept writes again within a time.</summary>
    [Event("silent-zone")]
    public static async Task SilenceZoneAsync(Run run, ZonedCluster cluster, int maxSeconds)
    {
        var topic = $"zone-{run.Random.Next()}";
        await cluster.Client.CreateTopicAsync(topic, partitions: 2 * cluster.Nodes.Count);
        await using var producer = new KafkaProducer(ProducerOptions.FromProperties(cluster.ClientProperties));
        await WriteAllAsync();
        var zone = cluster.ZoneOf(await cluster.FindControllerAsync());
        var cut = new Cut(cluster.Network, zone, [.. cluster.Nodes.Ids.Except(zone)]);
        try
        {
            await run.Steps.AwaitWithoutAsync($"silence nodes {string.Join(", ", zone)}", async () =>
            {
                var clock = Stopwatch.StartNew();
                cluster.Send(Signal.Pause, zone);
                cut.Start();
                await WriteAllAsync();
                run.Report.Add("writes resume", clock.Elapsed.TotalSeconds < maxSeconds, $"after {clock.Elapsed.TotalSeconds:0.0} s");
            }, zone);
        }
        finally
        {
            cut.Heal();
            cluster.Send(Signal.Resume, zone);
        }

        await run.Steps.AwaitAsync("the zone returns", static () => Task.CompletedTask);

        Task WriteAllAsync() => Task.WhenAll(Enumerable.Range(0, 2 * cluster.Nodes.Count)
            .Select(async partition => await producer.ProduceAsync(new(topic, "key", "value") { Partition = partition })));
    }
}

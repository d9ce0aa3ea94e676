using System.Globalization;

namespace ActorBroker.FaultHarness;

/// <summary>Conditions of a shared machine and network, under which every node must keep serving.</summary>
internal static class CloudEvents
{
    /// <summary>Delays the packets between all nodes, for the rest of the row.</summary>
    [Event("delay")]
    public static Task DelayAsync(Run run, ProcessCluster cluster, int roundTripMs) => run.Steps.AwaitAsync(
        $"add {roundTripMs} ms to each round trip", () =>
        {
            var relay = cluster.Network.Relay();
            relay.Delay = TimeSpan.FromMilliseconds(roundTripMs / 2.0);
            var earlier = relay.Forwarded;
            return Nodes.Await("packets are delayed", () => Task.FromResult(relay.Forwarded > earlier + 100));
        });

    /// <summary>Drops packets between all nodes at random, for the rest of the row.</summary>
    [Event("loss")]
    public static Task LoseAsync(Run run, ProcessCluster cluster, double percent) => run.Steps.AwaitAsync(
        $"lose {percent} % of the packets", () =>
        {
            var relay = cluster.Network.Relay();
            relay.Loss = percent / 100;
            var earlier = relay.Dropped;
            return Nodes.Await("packets are lost", () => Task.FromResult(percent == 0 || relay.Dropped > earlier + 20));
        });

    /// <summary>Kills and restarts the controller's node while each of the nodes' DNS queries takes this long.</summary>
    [Event("slow-dns")]
    public static async Task SlowDnsAsync(Run run, NamedCluster cluster, int delayMs)
    {
        cluster.Names.Delay = TimeSpan.FromMilliseconds(delayMs);
        try
        {
            await NodeEvents.KillAsync(run, cluster);
        }
        finally
        {
            cluster.Names.Delay = TimeSpan.Zero;
        }
    }

    /// <summary>Limits each node to a share of a core for at least this long.</summary>
    [Event("cpu-quota")]
    public static async Task LimitCpuAsync(Run run, ProcessCluster cluster, double cores, int seconds)
    {
        using var stop = new CancellationTokenSource();
        List<CpuQuota> quotas = [.. cluster.Nodes.Ids.Select(id => new CpuQuota(ProcessOf(cluster, id), cores))];
        var enforcing = quotas.ConvertAll(quota => Task.Factory.StartNew(() => quota.Enforce(stop.Token), TaskCreationOptions.LongRunning));
        try
        {
            await run.Steps.AwaitAsync($"limit each node to {cores} cores", () => Task.Delay(TimeSpan.FromSeconds(seconds)));
        }
        finally
        {
            await stop.CancelAsync();
            await Task.WhenAll(enforcing);
        }

        var throttled = quotas.Sum(static quota => quota.ThrottledPeriods);
        run.Report.Add("the quota throttled the nodes", throttled > 0, $"in {throttled} periods");
    }

    /// <summary>Pauses the controller's node for a fixed time, as a virtual machine's migration does.</summary>
    [Event("blip")]
    public static async Task BlipAsync(Run run, ProcessCluster cluster, double seconds)
    {
        var id = await cluster.FindControllerAsync();
        await run.Steps.RunAsync($"pause node {id} for {seconds} s", () =>
        {
            cluster.Nodes.Signal(id, "STOP");
            Thread.Sleep(TimeSpan.FromSeconds(seconds));
            cluster.Nodes.Signal(id, "CONT");
        });
    }

    private static int ProcessOf(ProcessCluster cluster, int id) =>
        int.Parse(File.ReadAllText(Path.Combine(cluster.Nodes.Directory, $"{id}.pid")), CultureInfo.InvariantCulture);
}

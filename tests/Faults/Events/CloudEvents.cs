using System.Diagnostics;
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

    /// <summary>Breaks only a node's links. It must be kept from the ISRs without flapping, and <c>doctor</c> must name it.</summary>
    /// <param name="fault">"port" blocks its link port, and "mtu" drops the large packets of its links in both directions.</param>
    [Event("stall-links")]
    public static async Task StallLinksAsync(Run run, BrokerCluster cluster, string fault, string role)
    {
        var (id, relay) = ((await Roles.ChooseAsync(run, cluster, role))[0], cluster.Network.Relay());
        await run.Steps.AwaitAsync($"stall the links of node {id} ({fault})", async () =>
        {
            var clock = Stopwatch.StartNew();
            relay.Filter = packet => packet.ToPort == cluster.Nodes.EndPointOf(packet.To).Port + 201
                && (fault == "port" ? packet.To == id : (packet.To == id || packet.From == id) && packet.Length > 1400);
            try
            {
                await Steps.RequireAsync($"node {id} has left the ISRs", FindWrongIsrs, run.Timeout);
                run.Report.Add("the node leaves the ISRs", clock.Elapsed.TotalSeconds < 20, $"after {clock.Elapsed.TotalSeconds:0.0} s");
                await run.Steps.AwaitProgressAsync($"stalling the links of node {id}");
                var (_, findings) = CommandLine.Run(run.Program, cluster.Nodes.Bootstrap, "doctor");
                run.Report.Add("doctor names the link", findings.Contains($"link between broker {id} and broker"), "");
                var flaps = 0;
                for (clock.Restart(); clock.Elapsed.TotalSeconds < 15; await Task.Delay(100))
                {
                    flaps += FindWrongIsrs().Any() ? 1 : 0;
                }

                run.Report.Add("no ISR flaps", flaps == 0, $"in {flaps} samples");
            }
            finally
            {
                relay.Filter = null;
            }
        });
        cluster.RequireMembers(cluster.Nodes.Ids);

        IEnumerable<string> FindWrongIsrs() =>
            from topic in cluster.View.Describe(id).Topics
            from partition in topic.Partitions
            where !partition.IsrNodes.Order().SequenceEqual(partition.ReplicaNodes.Except([id]).Order())
            select $"{topic.Name}-{partition.PartitionIndex} has the ISR {string.Join(' ', partition.IsrNodes)}";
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

using System.Diagnostics;
using ActorBroker.Faults.Brokers;
using ActorBroker.Faults.Machine;
using ActorBroker.Model;

namespace ActorBroker.Faults.Registry;

/// <summary>The schema registry under faults. Each round is one fault during a burst of registrations, and a full check.</summary>
internal sealed class RegistryScenario(BrokerCluster cluster, RegistryLoad load, Random random)
{
    public const int DefaultRounds = 3;

    private static readonly string[] Settings =
    [
        $"registry.listener={BrokerCluster.OwnAddress}:{RegistryLoad.Port}", "console.allow-remote-anonymous=true",
        "cluster.flapping.limit=0",
    ];

    /// <summary>The rounds cycle through these faults.</summary>
    private static readonly string[] Faults =
        ["kill-writer", "cut-writer", "kill-other", "restart-writer", "cut-other", "kill-all", "cut-writer-briefly"];

    public static Scenario Create(int rounds) =>
        new("registry", "schema ids stay unique and stable, and no acknowledged schema is lost", true, stage => Run(stage, rounds));

    private static string Run(Stage stage, int rounds)
    {
        var cluster = BrokerScenarios.Start(stage, settings: Settings);
        var possible = Array.FindAll(Faults, name => cluster.Network.CanCut || !name.StartsWith("cut-", StringComparison.Ordinal));
        if (stage.Faults.Except(possible).FirstOrDefault() is { } unknown)
        {
            throw new FaultException($"unknown fault {unknown}; use {string.Join(", ", possible)}");
        }

        var faults = stage.Faults.Count > 0 ? stage.Faults : possible;
        var load = stage.Keep(new RegistryLoad(cluster, stage.Random));
        var scenario = new RegistryScenario(cluster, load, stage.Random);
        scenario.Recover();
        for (var round = 0; round < rounds; round++)
        {
            var (fault, clock) = (faults[round % faults.Count], Stopwatch.StartNew());
            scenario.Inject(fault);
            var faulted = clock.Elapsed;
            scenario.Recover();
            var recovered = clock.Elapsed;
            load.CheckAllNodes();
            Console.WriteLine(
                $"cluster  round {round + 1,3}  {fault,-18} {faulted.TotalSeconds:0.0} s, recovered at {recovered.TotalSeconds:0.0} s, "
                + $"checked at {clock.Elapsed.TotalSeconds:0.0} s; {load.Acknowledged} registrations");
        }

        load.Stop();
        load.CheckAllNodes();
        return $"{rounds} faults, {RegistryLoad.Clients} clients, {load.Acknowledged} registrations, {load.Failures} failed requests";
    }

    private void Inject(string fault)
    {
        var writer = 0;
        Patience.Await("_schemas has a leader", BrokerCluster.Patient,
            () => ClusterView.Leaders(cluster).TryGetValue(new TopicPartition("_schemas", 0), out writer));
        var node = fault is "kill-other" or "cut-other" ? Others(writer)[random.Next(cluster.Size - 1)] : writer;
        load.Burst();
        switch (fault)
        {
            case "kill-writer" or "kill-other":
                cluster[node].Kill();
                load.AwaitWrite(Others(node));
                break;
            case "restart-writer":
                cluster[node].Kill();
                break;
            case "kill-all":
                cluster[node].Kill();
                Array.ForEach(Others(node), other => cluster[other].Kill());
                break;
            case "cut-writer-briefly":
                // Heals at about the time when the other nodes detect the failure.
                cluster.Network.Split([node], Others(node));
                Patience.Linger(TimeSpan.FromMilliseconds(random.Next(300, 2_000)));
                break;
            default:
                // Clients still reach the isolated node, which may believe that it is the writer.
                cluster.Network.Split([node], Others(node));
                load.AwaitWrite(Others(node));
                break;
        }
    }

    private void Recover()
    {
        cluster.Network.Heal();
        AwaitInSync();
        load.AwaitWrite([.. cluster.Ids]);
        AwaitInSync();
    }

    private void AwaitInSync()
    {
        string? missing = null;
        Patience.Await("all replicas are in sync", BrokerCluster.Patient, () =>
        {
            // Also restarts a node that exits because it was removed from the cluster, as a process supervisor would.
            foreach (var node in cluster.Ids)
            {
                cluster[node].Start();
            }

            Patience.Linger(TimeSpan.FromMilliseconds(30));
            return (missing = ClusterView.WhyNotWhole(cluster)) is null;
        }, () => missing ?? "");
    }

    private int[] Others(int node) => [.. cluster.Ids.Where(id => id != node)];
}

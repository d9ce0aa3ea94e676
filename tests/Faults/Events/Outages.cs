using System.Diagnostics;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>Makes a random node the leader of the workloads' topics and queues, and then fails it.</summary>
internal static class Outages
{
    private static readonly string[] Faults = ["kill", "pause", "cut", "stop"];

    /// <param name="fault">One of kill, pause, cut and stop.</param>
    /// <param name="maxSeconds">
    /// The time within which the clients of the other nodes must resume; 0 for the row's timeout.
    /// </param>
    [Event("outage")]
    public static Task OutageAsync(Run run, ProcessCluster cluster, string fault, int maxSeconds = 0) =>
        FailLeaderAsync(run, cluster, fault, maxSeconds, share: 1);

    /// <summary>Repeats the faults in turn. Each victim first takes over about half of the topics.</summary>
    [Event("outages")]
    public static async Task OutagesAsync(Run run, ProcessCluster cluster, int minutes, int maxSeconds = 0)
    {
        var clock = Stopwatch.StartNew();
        for (var round = 0; clock.Elapsed.TotalMinutes < minutes; round++)
        {
            await FailLeaderAsync(run, cluster, Faults[round % Faults.Length], maxSeconds, share: 0.5);
        }
    }

    /// <summary>Kills some nodes together, and restarts them without waiting for a failover.</summary>
    /// <param name="count">The number of nodes, which are chosen at random.</param>
    [Event("bounce-nodes")]
    public static async Task BounceAsync(Run run, ProcessCluster cluster, int count)
    {
        var victims = cluster.Nodes.Ids.OrderBy(_ => run.Random.Next()).Take(count).ToList();
        await Task.Delay(run.Random.Next(1_000));
        await run.Steps.RunAsync($"bounce nodes {string.Join(", ", victims)}", () =>
        {
            victims.ForEach(id => cluster.Nodes.Signal(id, "KILL"));
            victims.ForEach(id => cluster.Nodes.Replace(id, run.Program));
        });
    }

    public static (Action<int> Inject, Action<int> Recover) ActionsOf(Run run, ProcessCluster cluster, string fault) => fault switch
    {
        "kill" => (id => cluster.Nodes.Signal(id, "KILL"), id => cluster.Nodes.Replace(id, run.Program)),
        "stop" => (id => cluster.Nodes.Signal(id, "TERM"), id => cluster.Nodes.Replace(id, run.Program)),
        "pause" => (id => cluster.Nodes.Signal(id, "STOP"), id => cluster.Nodes.Signal(id, "CONT")),
        "cut" => (cluster.Network.Cut, cluster.Network.Heal),
        _ => throw new ArgumentException($"'{fault}' is not one of {string.Join(", ", Faults)}."),
    };

    /// <summary>Makes a node the preferred and the current leader of each given topic's partitions.</summary>
    public static Task MoveLeadersAsync(Run run, Dictionary<string, int> leaders) => run.Steps.AwaitAsync("move leaders", async () =>
    {
        await using var admin = run.Site.Nodes.CreateAdmin();
        await Retry.UntilAsync("the leaders have moved", async () =>
        {
            var topics = (await admin.ListTopicsAsync(includeInternal: true)).Where(topic => leaders.ContainsKey(topic.Name)).ToList();
            Dictionary<TopicPartition, IReadOnlyList<int>?> moves = [];
            foreach (var (topic, leader) in topics.Select(topic => (topic, leaders[topic.Name])))
            {
                foreach (var partition in topic.Partitions.Where(one => one.Leader != leader || one.Replicas[0] != leader))
                {
                    moves[new(topic.Name, partition.Partition)] = [leader, .. partition.Replicas.Except([leader])];
                }
            }

            if (moves.Count > 0)
            {
                await admin.Partitions.ReassignAsync(moves);
                await admin.Partitions.ElectLeadersAsync(moves.Keys);
            }

            return moves.Count == 0 && topics.Count == leaders.Count;
        });
    });

    private static async Task FailLeaderAsync(Run run, ProcessCluster cluster, string fault, int maxSeconds, double share)
    {
        var (inject, recover) = ActionsOf(run, cluster, fault);
        var node = 1 + run.Random.Next(cluster.Nodes.Count);
        await using var admin = cluster.Nodes.CreateAdmin();
        var topics = (await admin.ListTopicsAsync(includeInternal: true)).Select(static topic => topic.Name).Order(StringComparer.Ordinal)
            .Where(topic => !topic.StartsWith('_') && run.Random.NextDouble() < share);
        await MoveLeadersAsync(run, topics.ToDictionary(static topic => topic, _ => node));

        Task<List<int>>[] lateLanes = [];
        await run.Steps.DisturbAsync(node, fault, InjectAndWatch, "recover", recover);
        var late = run.Workloads.Zip(await Task.WhenAll(lateLanes)).Where(static one => one.Second is not []).ToList();
        if (late is not [])
        {
            run.Steps.Stalled.UnionWith(late.Select(static one => one.First));
            throw new TimeoutException($"clients did not resume within {maxSeconds} s of '{fault} node {node}'");
        }

        void InjectAndWatch(int id)
        {
            inject(id);
            List<int> peers = [.. cluster.Nodes.Ids.Except([id])];
            var limit = TimeSpan.FromSeconds(maxSeconds);
            var fenced = Task.Run(() => cluster.AwaitHealthyAsync(peers));
            lateLanes = maxSeconds == 0 ? [] : [.. run.Workloads.Select(WatchAsync)];

            async Task<List<int>> WatchAsync(Workload workload)
            {
                while (true)
                {
                    var isLast = fenced.IsCompleted;
                    if (await Steps.FindStalledLanesAsync(workload, peers, limit) is var lanes && (isLast || lanes is not []))
                    {
                        return lanes;
                    }

                    await Task.Yield();
                }
            }
        }
    }
}

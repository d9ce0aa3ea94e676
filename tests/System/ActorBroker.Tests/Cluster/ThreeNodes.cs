using ActorBroker.Client;
using ActorBroker.Configuration;
using ActorBroker.Node;

namespace ActorBroker.Tests.Cluster;

/// <summary>A cluster of three nodes in this process, each controller and broker, with sockets on the loopback interface and a data directory of its own.</summary>
public sealed class ThreeNodes : IAsyncLifetime, IAsyncDisposable
{
    /// <summary>Nodes that have started but get no processor for a while are not taken for dead; news travel at once all the same.</summary>
    private const string Patient = """
        akka.cluster {
          failure-detector.acceptable-heartbeat-pause = 60s
          seed-node-timeout = 1s
          retry-unsuccessful-join-after = 1s
          periodic-tasks-initial-delay = 100ms
          gossip-interval = 200ms
          leader-actions-interval = 200ms
        }
        """;

    private readonly DirectoryInfo directory = Scratch.Create("three-nodes-");
    private readonly SortedDictionary<int, BrokerNode> nodes = [];
    private int[] clients = [];

    /// <summary>The addresses of all three for clients, of stopped nodes too.</summary>
    public string Bootstrap { get; private set; } = "";

    public async Task InitializeAsync()
    {
        var ports = FreePorts.Some(6);
        clients = ports[..3];
        Voters = string.Join(',', ports[3..].Select((port, i) => $"{i + 1}@127.0.0.1:{port}"));
        Bootstrap = string.Join(',', clients.Select(port => $"127.0.0.1:{port}"));
        for (var id = 1; id <= 3; id++)
        {
            nodes[id] = await Start(id);
        }

        await AwaitWholeAsync();
    }

    /// <summary>Besides those that tests want anyway, as <c>--set</c> takes them.</summary>
    public string[] Settings { get; init; } = [];

    /// <summary>Those of single nodes, asked for at each start.</summary>
    public Func<int, IEnumerable<string>> SettingsOf { get; init; } = static _ => [];

    /// <summary>As <c>controller.quorum.voters</c> has them.</summary>
    public string Voters { get; private set; } = "";

    /// <summary>Creates a topic with three partitions, each on one node alone.</summary>
    /// <returns>Their leaders.</returns>
    public async Task<List<int>> CreateSpreadTopic(string name)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = Bootstrap });
        (await admin.CreateTopicsAsync([new NewTopic(name, Partitions: 3, ReplicationFactor: 1)]))[0].ThrowIfFailed();
        List<int> leaders = [];
        await Eventually.Holds(async () =>
        {
            var partitions = (await admin.DescribeTopicsAsync([name]))[0].Partitions;
            leaders = [.. partitions.OrderBy(partition => partition.Partition).Select(partition => partition.Leader)];
            return leaders.TrueForAll(leader => leader > 0);
        });
        return leaders;
    }

    /// <summary>The data directory of a node.</summary>
    public string DirectoryOf(int id) => Path.Combine(directory.FullName, $"{id}");

    /// <summary>Where clients reach a node.</summary>
    public string AddressOf(int id) => $"127.0.0.1:{clients[id - 1]}";

    /// <summary>A look at a node from inside.</summary>
    internal NodeParts PartsOf(int id) => nodes[id].Parts!;

    /// <summary>Starts a node that was stopped, and waits until it is back in the cluster.</summary>
    public async Task StartAsync(int id)
    {
        nodes.Add(id, await Start(id));
        await AwaitWholeAsync();
    }

    /// <summary>Stops a node as SIGTERM does: it hands over what it leads, and ends.</summary>
    public async Task StopAsync(int id)
    {
        Assert.True(nodes.Remove(id, out var node));
        await Stop(node);
    }

    /// <summary>Stops a node without a handover. See <see cref="BrokerNode.AbandonAsync"/> for the setting that this needs.</summary>
    public async Task KillAsync(int id)
    {
        Assert.True(nodes.Remove(id, out var node));
        await node.AbandonAsync(closesLogs: false);
        await node.DisposeAsync();
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(nodes.Values.Select(Stop));
        directory.Delete(recursive: true);
    }

    async ValueTask IAsyncDisposable.DisposeAsync() => await DisposeAsync();

    private static async Task Stop(BrokerNode node)
    {
        await node.StopAsync().WaitAsync(Eventually.Deadline);
        await node.DisposeAsync();
    }

    private async Task AwaitWholeAsync()
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = Bootstrap });
        await Eventually.Holds(() => IsWholeAsync(admin), "all brokers that run are in the cluster");
    }

    private Task<BrokerNode> Start(int id)
    {
        var sources = new SettingSources
        {
            DataDir = DirectoryOf(id),
            Listeners = [$"127.0.0.1:{clients[id - 1]}"],

            // The tests count replicas and moves, so the cluster must have only the topics that they create.
            Sets =
            [
                $"node.id={id}", $"controller.quorum.voters={Voters}", "actorbroker.cluster.links.listener=127.0.0.1:0",
                "broker.session.timeout.ms=60000", "actorbroker.node.shutdown-timeout=10m", "group.initial.rebalance.delay.ms=0",
                "audit.default-topic=false", .. Settings, .. SettingsOf(id),
            ],
        };
        var loaded = OptionsLoader.Load(sources);
        var options = loaded.Options;
        return BrokerNode.StartAsync(
            options with { AkkaHocon = $"{Patient}\n{options.AkkaHocon}" },
            new NodeEnvironment { DescribeSettings = ActorBroker.Start.StartCommand.DescribeSettingsOf(loaded) });
    }

    private async Task<bool> IsWholeAsync(KafkaAdmin admin)
    {
        Assert.DoesNotContain(nodes.Values, node => node.Ended.IsCompleted);
        try
        {
            return (await admin.DescribeClusterAsync()).Brokers.Count == nodes.Count;
        }
        catch (KafkaException)
        {
            return false;
        }
    }
}

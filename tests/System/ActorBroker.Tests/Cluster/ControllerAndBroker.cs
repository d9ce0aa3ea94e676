using ActorBroker.Client;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Hosting;

namespace ActorBroker.Tests.Cluster;

/// <summary>Node 1, controller and broker, and node 5, a broker that has no copy of the metadata journal.</summary>
internal sealed class ControllerAndBroker : IAsyncDisposable
{
    // The tests count directories, so the cluster must have only the topics that they create.
    private readonly string[] common =
    [
        $"controller.quorum.voters=1@127.0.0.1:{FreePorts.One()}", "actorbroker.cluster.links.listener=127.0.0.1:0",
        "audit.default-topic=false",
    ];

    private readonly string broker = $"actorbroker.cluster.listener=127.0.0.1:{FreePorts.One()}";

    private ControllerAndBroker() => Admin = new KafkaAdmin(new ClientOptions { BootstrapServers = Controller.Address.ToString() });

    public LoggedNode Controller { get; } = new();

    public LoggedNode Broker { get; } = new();

    public KafkaAdmin Admin { get; }

    /// <summary>Done when both serve and know each other.</summary>
    public static async Task<ControllerAndBroker> StartAsync()
    {
        var nodes = new ControllerAndBroker();
        nodes.Controller.Start([.. nodes.common, "node.id=1"]);
        nodes.StartBroker();
        await nodes.Broker.AwaitAnswer();
        await Eventually.Holds(async () => (await nodes.Admin.DescribeClusterAsync()).Brokers.Count == 2, "both brokers are up");
        return nodes;
    }

    /// <summary>Also again, when it was stopped.</summary>
    public void StartBroker() => Broker.Start([.. common, "node.id=5", "process.roles=broker", broker]);

    /// <param name="replicas">The nodes of the one partition, as the command line takes them.</param>
    public async Task CreateTopic(string name, string replicas)
    {
        var (exit, output, error) = await CommandRun.Of("topics", "--create", "--topic", name, "--replica-assignment", replicas, "--bootstrap-server", Controller.Address.ToString());
        Assert.True(exit == 0, output + error);
    }

    public async ValueTask DisposeAsync()
    {
        await Admin.DisposeAsync();
        await Broker.DisposeAsync();
        await Controller.DisposeAsync();
    }
}

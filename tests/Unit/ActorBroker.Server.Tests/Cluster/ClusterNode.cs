using System.Collections.Immutable;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Engine;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Dispatch;
using ActorBroker.Replicas.Hosting;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Replicating;
using ActorBroker.Replicas.Streams;
using ActorBroker.Replicas.Upkeep;
using ActorBroker.Replication;
using ActorBroker.Server.Access;
using ActorBroker.Server.Handlers;
using ActorBroker.Server.Network;
using ActorBroker.Server.Quotas;
using ActorBroker.Server.Tests.Network;
using ActorBroker.Server.Tests.Transactions;
using ActorBroker.Storage;
using ActorBroker.Storage.Contracts;
using Akka.Actor;

namespace ActorBroker.Server.Tests.Cluster;

/// <summary>
/// What clients see of node 1 of a cluster whose other nodes exist in the image alone: real sockets, real replicas and groups, and metadata that the test makes up.
/// The controller says what the test lets it say, by default nothing. A whole node would have a controller of its own and wait for the others, so these parts are wired here.
/// </summary>
internal sealed class ClusterNode : IAsyncDisposable
{
    public static readonly NodeId Self = new(1);
    public static readonly NodeId Other = new(2);
    public static readonly NodeId Third = new(3);

    private readonly DirectoryInfo directory = Scratch.Create("cluster-node-");
    private readonly ActorSystem system = ActorSystem.Create("cluster-node", Akka.Configuration.ConfigurationFactory.ParseString(ReplicaDispatcher.Configuration));
    private readonly LogManager logs;
    private readonly ListenerHost host;
    private readonly IActorRef node;
    private readonly ClusterState cluster;
    private readonly GroupCoordinators groups;
    private readonly Broker broker;

    public ClusterNode(
        Func<BrokerOptions, BrokerOptions>? configure = null, IAuthorizer? authorizer = null, TimeProvider? time = null,
        TimeSpan? retentionCheck = null)
    {
        var options = new BrokerOptions
        {
            Listeners = [new ListenerOptions { Port = 0 }],
            Node = new NodeOptions { Id = Self, Rack = "a" },
            Storage = new StorageOptions { DataDirs = [directory.FullName] },
            Groups = new GroupOptions { InitialRebalanceDelayMs = 0, OffsetsTopicPartitions = 1 },
            Producers = new ProducerIdOptions { AddPartitionsRetryMaxMs = 1_000 }, // a busy machine does not try three times in Kafka's 100 ms
        };
        Options = configure?.Invoke(options) ?? options;
        logs = LogManager.Open(new LogManagerOptions { Directories = [directory.FullName], NodeId = Self, ConfigOf = _ => LogConfig.Default });
        cluster = new ClusterState(logs.ClusterId, ClusterImage.Empty);
        node = system.ActorOf(Props.Create(() => new NodeActor()), "node");
        var controller = Part(Props.Create(() => new ScriptedController(this)), "controller");
        var live = new LiveOptions(Options, cluster);
        var replication = new ReplicationSettings(new ReplicationStreams(new NoLinks()), system.DeadLetters, new LeaderSettings());
        var settings = new ReplicaSettings(Self, (image, topic) => Configs.ConfigView.TypedTopic(live, image, topic), retentionCheck ?? TimeSpan.FromHours(1), TimeProvider.System) { Replication = replication };
        var replicas = Part(Props.Create(() => new ReplicaManagerActor(settings, cluster, Partitions, logs)), "replicas");
        NodeShares? shares = null;
        groups = new GroupCoordinators(cluster, Partitions, live, TimeProvider.System, (task, group) => shares?.Begin(task, group));
        Part(groups.Manager, "groups");
        broker = new Broker(
            live, cluster, Partitions, controller, replicas, new DataDirectories(Options.Storage.DataDirs, logs, ActorRefs.Nobody), TimeProvider.System)
        {
            SchemaValidator = Schemas,
        };
        var transactions = NodeTransactions.StartAsync(
            system, cluster, Partitions, Self, Options.Transactions, groups, broker.ProducerIds.TryNext, TimeProvider.System, (props, name) => Task.FromResult(Part(props, name))).GetAwaiter().GetResult();
        shares = NodeShares.StartAsync(
            system, cluster, Partitions, live, groups, new ShareTopics(() => broker.EnsureTopics([TopicName.ShareGroupState]), broker.EnsureDeadLetterTopic), TimeProvider.System, (props, name) => Task.FromResult(Part(props, name))).GetAwaiter().GetResult();
        var quotas = new NodeQuotas(Options.Quotas);
        quotas.Follow(cluster);
        host = new ListenerHost(Options.Listeners, Options.Network, Options.Limits, ServedApis.Create(broker, groups, transactions, shares, Transactions), Log, time, rules: new ClientRules { Authorizer = authorizer, Quotas = quotas });
        host.Bind();
        host.Start();
        Apply(Broker(Self, "a", host.Listeners[0].Address.Port), Broker(Other, "b", 2002), Broker(Third, "c", 2003));
    }

    public BrokerOptions Options { get; }

    public LocalPartitions Partitions { get; } = new();

    public RecordedLog Log { get; } = new();

    public ScriptedSchemas Schemas { get; } = new();

    /// <summary>Who coordinates transactions.</summary>
    public ScriptedTransactions Transactions { get; } = new();

    /// <summary>The states of the groups that this node coordinates.</summary>
    public IEnumerable<string> GroupStates => groups.Directory.All<GroupOverview>().Select(group => group.State.ToString());

    public int ParkedFetches => broker.Purgatory.Count;

    public ClusterImage Image => cluster.Image;

    /// <summary>Connections that wait because of a quota.</summary>
    public int PausedCount => host.PausedCount;

    /// <summary>The controller's answers; null for silence.</summary>
    public Func<ControllerCommand, ControllerReply?> Controller { get; set; } = _ => null;

    public static BrokerRegistered Broker(NodeId id, string rack, int port, bool fenced = false) => new(
        new BrokerImage(id, new BrokerEpoch(10 + id.Value), Guid.NewGuid(), [new BrokerEndpoint("PLAINTEXT", $"host-{id}", port)], rack, fenced));

    /// <summary>Makes the events true, as a commit of the controller does.</summary>
    public void Apply(params ImmutableArray<MetadataEvent> events)
    {
        var image = cluster.Image;
        foreach (var change in events)
        {
            image = image.Apply(change);
        }

        cluster.Image = image;
        system.EventStream.Publish(new MetadataChanged(image, events));
    }

    /// <summary>A topic of one partition, led by the first of its replicas; waits until a replica here serves.</summary>
    public async Task<TopicId> CreateTopic(string name, params ImmutableArray<NodeId> replicas)
    {
        var id = TopicId.NewRandom();
        Apply(new TopicCreated(id, name), new PartitionCreated(id, new PartitionImage(0, replicas, replicas, replicas[0], new LeaderEpoch(0), new PartitionEpoch(0))));
        await Eventually.Holds(() => !replicas.Contains(Self) || Partitions.Find(name, 0) is { IsDecided: true }, $"the replica of {name} is open");
        return id;
    }

    /// <summary>What a node that starts waits for before it accepts clients.</summary>
    public Task WhenLeading(BrokerEpoch epoch) => broker.WhenLeading(epoch);

    public Task<WireClient> Connect() => WireClient.Connect(host.Listeners[0].Address);

    public async ValueTask DisposeAsync()
    {
        await host.DisposeAsync();
        await system.Terminate();
        logs.Dispose();
        directory.Delete(recursive: true);
    }

    private IActorRef Part(Props props, string name) =>
        node.Ask<IActorRef>(new NodeActor.Start(props, name), TestServer.Deadline).GetAwaiter().GetResult();

    private sealed class ScriptedController(ClusterNode owner) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (owner.Controller((ControllerCommand)message) is { } reply)
            {
                Sender.Tell(reply, Self);
            }
        }
    }
}

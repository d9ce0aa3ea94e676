using ActorBroker.Coordinators.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Model;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Coordinators.Tests.Transactions;

/// <summary>Two nodes that exist in the image, of which a test plays the service actors, and a topic <c>t</c> whose partitions they lead in turn.</summary>
internal sealed class PeerNodes
{
    /// <summary>Only says when to give up.</summary>
    public const string Patience = "akka.test.single-expect-default = 60s";

    private readonly TestKit kit;
    private readonly Dictionary<NodeId, TestProbe> services;

    public PeerNodes(TestKit kit, TimeSpan? timeout = null)
    {
        this.kit = kit;
        services = new[] { First, Second }.ToDictionary(node => node, _ => kit.CreateTestProbe());
        Peers = new TransactionPeers(Cluster, node => services.GetValueOrDefault(node), timeout ?? TimeSpan.FromMinutes(1), TimeProvider.System);
        Apply(Registered(First, 1), Registered(Second, 1), new TopicCreated(Topic, "t"), Created(0, First), Created(1, Second), Created(2, First));
    }

    public static NodeId First => new(1);

    public static NodeId Second => new(2);

    public static TopicId Topic { get; } = TopicId.NewRandom();

    public ClusterState Cluster { get; } = new("cluster", ClusterImage.Empty);

    public TransactionPeers Peers { get; }

    public TestProbe this[NodeId node] => services[node];

    public static BrokerRegistered Registered(NodeId node, long epoch) => new(new BrokerImage(node, new BrokerEpoch(epoch), Guid.NewGuid(), [], null, Fenced: false));

    public static TopicPartition[] Partitions(params int[] partitions) => [.. partitions.Select(static partition => new TopicPartition("t", partition))];

    /// <summary>Makes the events true, as a commit of the controller does.</summary>
    public void Apply(params MetadataEvent[] events)
    {
        Cluster.Image = events.Aggregate(Cluster.Image, static (image, change) => image.Apply(change));
        kit.Sys.EventStream.Publish(new MetadataChanged(Cluster.Image, [.. events]));
    }

    private static PartitionCreated Created(int partition, NodeId leader) =>
        new(Topic, new PartitionImage(partition, [leader], [leader], leader, new LeaderEpoch(0), new PartitionEpoch(0)));
}

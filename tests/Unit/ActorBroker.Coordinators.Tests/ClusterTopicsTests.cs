using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;

namespace ActorBroker.Coordinators.Tests;

public sealed class ClusterTopicsTests
{
    private static readonly NodeId Node = new(1);

    private readonly ClusterState cluster = new("c", ClusterImage.Empty);
    private readonly ClusterTopics topics;

    public ClusterTopicsTests() => topics = new ClusterTopics(cluster);

    [Fact]
    public void The_hash_of_topics_is_that_of_Kafka()
    {
        Create("alpha", new TopicId(new Guid("c2db8679-49aa-4d3a-a194-1e46c195e0fe")), 3);
        Create("beta", new TopicId(new Guid("755ae08d-145e-491f-87cb-d2796399c288")), 2);

        Assert.Equal(6_700_145_290_707_414_658, topics.HashOf([topics.Find("alpha")!]));
        Assert.Equal(3_210_717_247_620_100_443, topics.HashOf([topics.Find("alpha")!, topics.Find("beta")!]));
    }

    [Fact]
    public void The_hash_changes_with_partitions_and_racks_but_not_with_replicas_in_sync()
    {
        var id = TopicId.NewRandom();
        Create("t", id, 1);
        var before = Hash();

        Apply(Registered("a"));
        var inRack = Hash();
        Assert.NotEqual(before, inRack);

        Create("other", TopicId.NewRandom(), 1);
        Assert.Equal(inRack, Hash());
        Apply(new PartitionCreated(id, Partition(1)));
        Assert.NotEqual(inRack, Hash());
    }

    [Fact]
    public void Names_are_newer_only_when_topics_come_or_go()
    {
        Create("t", TopicId.NewRandom(), 1);
        var version = topics.NamesVersion;

        Apply(Registered("a"));
        Assert.Equal(version, topics.NamesVersion);

        Create("u", TopicId.NewRandom(), 1);
        Assert.True(topics.NamesVersion > version);
        Assert.Equal(0, topics.HashOf([]));
    }

    private long Hash() => topics.HashOf([topics.Find("t")!]);

    private void Create(string name, TopicId id, int partitions) =>
        Apply([new TopicCreated(id, name), .. Enumerable.Range(0, partitions).Select(index => new PartitionCreated(id, Partition(index)))]);

    private static PartitionImage Partition(int index) => new(index, [Node], [Node], Node, new LeaderEpoch(0), new PartitionEpoch(0));

    private static BrokerRegistered Registered(string rack) => new(new BrokerImage(Node, new BrokerEpoch(1), Guid.NewGuid(), [], rack, Fenced: false));

    private void Apply(params ImmutableArray<MetadataEvent> events) => cluster.Image = events.Aggregate(cluster.Image, static (image, change) => image.Apply(change));
}

using ActorBroker.Protocol;

namespace ActorBroker.Client.Tests;

/// <summary>Metadata from a broker that has missed changes.</summary>
public sealed class OutdatedMetadataTests
{
    private static readonly Guid Id = Guid.NewGuid();

    [Fact]
    public void An_older_epoch_replaces_neither_the_leader_nor_the_partition_count()
    {
        var merged = Snapshot(Id, leader: 2, epoch: 5, partitions: 2).Merge(Snapshot(Id, leader: 1, epoch: 4));

        Assert.Equal((Broker(2), Broker(2)), (merged.LeaderOf("t", 0), merged.LeaderOf("t", 1)));
    }

    [Fact]
    public void A_recreated_topic_may_have_an_older_epoch() =>
        Assert.Equal(Broker(1), Snapshot(Id, leader: 2, epoch: 5).Merge(Snapshot(Guid.NewGuid(), leader: 1, epoch: 0)).LeaderOf("t", 0));

    [Fact]
    public void Bootstrap_servers_come_before_a_failing_broker_that_lists_only_itself()
    {
        var selector = new BrokerSelector([Broker(2), Broker(3)], new Random(1));
        selector.Avoid(Broker(2), isUnresponsive: true);
        selector.Avoid(Broker(1));

        Assert.Equal([Broker(3), Broker(1), Broker(2)], selector.Order(Snapshot(Id, leader: 1, epoch: 0), null));
    }

    private static BrokerAddress Broker(int id) => new(id, "127.0.0.1", id);

    private static ClusterSnapshot Snapshot(Guid topicId, int leader, int epoch, int partitions = 1)
    {
        var described = Enumerable.Range(0, partitions).Select(i => new PartitionDescription(i, leader, epoch, [], [], [], ErrorCode.None));
        return new ClusterSnapshot
        {
            Brokers = new Dictionary<int, BrokerAddress> { [leader] = Broker(leader) },
            Topics = new Dictionary<string, TopicDescription> { ["t"] = new("t", topicId, false, [.. described], ErrorCode.None) },
        };
    }
}

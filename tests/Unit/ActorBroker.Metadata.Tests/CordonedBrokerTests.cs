using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

public sealed class CordonedBrokerTests
{
    private static readonly ImmutableArray<Guid> Disks = [Guid.NewGuid(), Guid.NewGuid()];

    [Fact]
    public void Nothing_is_placed_on_a_broker_whose_directories_are_all_cordoned()
    {
        var controller = With(3);
        Cordon(controller, 3, Disks);

        controller.Do<CreateTopicsReply>(Clusters.Create("x", 12, 2));
        controller.Do<CreatePartitionsReply>(new CreatePartitions([new MorePartitions("x", 24, null)], false));

        Assert.Equal(24, controller.Image.FindTopic("x")!.Partitions.Count);
        Assert.All(controller.Image.FindTopic("x")!.Partitions, partition => Assert.DoesNotContain(new NodeId(3), partition.Replicas));
    }

    [Fact]
    public void One_open_directory_is_enough()
    {
        var controller = With(1);
        Cordon(controller, 1, Disks[0]);

        Assert.True(controller.Do<CreateTopicsReply>(Clusters.Create("x", 1, 1)).Topics[0].Verdict.IsOk);
    }

    [Fact]
    public void Whoever_needs_more_brokers_than_are_open_is_told_why()
    {
        var controller = With(2);
        Cordon(controller, 1, Disks);

        var verdict = controller.Do<CreateTopicsReply>(Clusters.Create("x", 1, 2)).Topics[0].Verdict;

        Assert.Equal(MetadataError.InvalidReplicationFactor, verdict.Error);
        Assert.Contains("cordoned", verdict.Message);
    }

    [Fact]
    public void Only_a_reassignment_may_name_a_fully_cordoned_broker()
    {
        var controller = With(2);
        controller.Create("x", [[1]]);
        Cordon(controller, 1, Disks);
        Cordon(controller, 2, Disks);

        var assigned = Clusters.New("y", -1, -1) with
        {
            Assignments = ImmutableSortedDictionary<int, ImmutableArray<NodeId>>.Empty.Add(0, [new NodeId(1)]),
        };
        var created = controller.Do<CreateTopicsReply>(new CreateTopics([assigned], false));
        var grown = controller.Do<CreatePartitionsReply>(new CreatePartitions([new MorePartitions("x", 2, [[new NodeId(2)]])], false));

        Assert.Equal(MetadataError.InvalidReplicaAssignment, created.Topics[0].Verdict.Error);
        Assert.Equal(MetadataError.InvalidReplicaAssignment, grown.Topics[0].Verdict.Error);
        Assert.True(controller.Reassign("x", 2).IsOk);
    }

    [Fact]
    public void A_heartbeat_opens_the_directories_again()
    {
        var controller = With(1);
        Cordon(controller, 1, Disks);
        Cordon(controller, 1);

        Assert.True(controller.Do<CreateTopicsReply>(Clusters.Create("x", 1, 1)).Topics[0].Verdict.IsOk);
    }

    private static TestController With(int brokers)
    {
        var controller = new TestController();
        for (var id = 1; id <= brokers; id++)
        {
            controller.Do<BrokerRegistration>(new RegisterBroker(new NodeId(id), Guid.NewGuid(), [], null) { LogDirs = [.. Disks], Features = Feature.Ranges });
            controller.Beat(id);
        }

        return controller;
    }

    private static void Cordon(TestController controller, int id, params ImmutableArray<Guid> directories) =>
        controller.Do<BrokerHeartbeatReply>(new BrokerHeartbeat(new NodeId(id), controller.Broker(id).Epoch, controller.Image.Version, false, false, []) { CordonedDirs = directories });
}

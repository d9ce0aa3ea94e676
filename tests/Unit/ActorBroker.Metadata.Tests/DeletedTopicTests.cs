using ActorBroker.Model;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Options;

namespace ActorBroker.Metadata.Tests;

public sealed class DeletedTopicTests
{
    private static readonly ControllerOptions Options =
        Clusters.Options with { TopicConfigProblem = static (_, _) => null, HasDeletedRetention = true };

    private readonly TestController controller = new(Options);

    public DeletedTopicTests()
    {
        foreach (var broker in (int[])[1, 2])
        {
            controller.Do<BrokerRegistration>(Registration(broker));
            controller.Beat(broker);
        }

        controller.Create("t", [[1, 2]], ("unclean.leader.election.enable", "true"));
        Id = controller.Image.Topics["t"].Id;
    }

    private TopicId Id { get; }

    private PartitionImage Partition => controller.Image.FindTopic(Id)!.Partitions[0];

    [Fact]
    public void Only_a_new_cluster_retains_deleted_topics_by_default()
    {
        var upgraded = controller.Image.Apply(new ConfigChanged(ClusterDefaults.Resource, ClusterDefaults.DeletedRetentionKey, null));
        var chosen = new BrokerOptions { Topics = new() { DeletedRetentionMs = 5 } };

        Assert.Equal(86_400_000, ClusterDefaults.DeletedRetentionMs(new(), controller.Image));
        Assert.Equal((0, 5), (ClusterDefaults.DeletedRetentionMs(new(), upgraded), ClusterDefaults.DeletedRetentionMs(chosen, upgraded)));
    }

    [Fact]
    public void Nothing_new_is_stored_below_the_feature_level()
    {
        controller.Succeed(controller.Image.Apply(new FeatureLevelSet(Feature.ServicesVersion.Name, 1)));

        Assert.Equal(0, ClusterDefaults.DeletedRetentionMs(new() { Topics = new() { DeletedRetentionMs = 5 } }, controller.Image));
        Assert.Contains("features finalize", Protect("true").Message);
        Assert.False(controller.Do<CreateTopicsReply>(Clusters.Create("u", 1, 1, (DeletionProtection.Setting, "true")))
            .Topics[0].Verdict.IsOk);
        Assert.True(Delete("t").IsOk);
        Assert.IsType<TopicDeleted>(Assert.Single(controller.LastEvents));
    }

    [Fact]
    public void The_topics_of_queues_coordinators_and_the_nodes_own_deletions_are_destroyed()
    {
        controller.Create("queue.a", [[1]], (TopicOwner.Setting, TopicOwner.Queue("/", "a").Text), (TopicOwner.ProtectionSetting, "false"));
        controller.Create(TopicName.ConsumerOffsets, [[1]]);

        Assert.All([Delete("queue.a"), Delete(TopicName.ConsumerOffsets), Delete("t", isNode: true)], static one => Assert.True(one.IsOk));

        Assert.Empty(controller.Image.Topics);
    }

    [Fact]
    public void A_deleted_topic_counts_against_no_limit_until_it_returns()
    {
        controller.Succeed(controller.Image.Apply(new ConfigChanged(BalancingLedger.Resource, UserLimits.CreatorKey(Id), "alice")));

        Delete("t");
        Assert.Empty(controller.Image.CreatedTopics("alice"));

        Assert.True(Undelete("u").IsOk);
        Assert.Equal("u", Assert.Single(controller.Image.CreatedTopics("alice")).Topic.Name);
    }

    [Fact]
    public void A_stale_replica_is_never_elected_for_a_deleted_topic()
    {
        controller.Fence(2);
        Delete("t");
        controller.Fence(1);
        controller.Beat(2);

        Assert.Equal((NodeId.None, MetadataError.PolicyViolation), (Partition.Leader, Undelete("t").Error));

        controller.Beat(1);
        Assert.True(Undelete("t").IsOk);
        Assert.Equal(new NodeId(1), Partition.Leader);
    }

    [Fact]
    public void A_loss_that_is_reported_under_the_earlier_name_counts()
    {
        controller.Create("single", [[1]]);
        var id = controller.Image.Topics["single"].Id;
        controller.Fence(1);
        Delete("single");

        controller.Now += 60_000;
        controller.Do<BrokerRegistration>(Registration(1) with { Logs = new(["single-0"], []) });
        controller.Beat(1);

        Assert.Equal(MetadataError.PolicyViolation, controller.Do<VerdictReply>(new UndeleteTopic(id, "other")).Verdict.Error);
        Assert.True(controller.Do<VerdictReply>(new UndeleteTopic(id, "other", AllowOffline: true)).Verdict.IsOk);
        var topic = controller.Image.Topics["other"];
        Assert.Equal(new NodeId(1), LostPartitions.FindBroker(controller.Image, topic, topic.Partitions[0]));
    }

    [Fact]
    public void A_late_purge_does_not_destroy_a_topic_that_has_returned()
    {
        Delete("t");
        Undelete("t");

        Assert.Empty(controller.Do<DeleteTopicsReply>(new PurgeDeletedTopics([Id])).Topics);
        Assert.Empty(controller.LastEvents);
    }

    [Fact]
    public void The_protection_binds_the_node_and_outlasts_a_replacement_of_all_settings()
    {
        Protect("true");
        controller.Do<AlterConfigsReply>(new AlterConfigs([new(ConfigResource.Topic("t"), [], Replace: true)], ValidateOnly: false));

        Assert.All([Delete("t"), Delete("t", isNode: true)], static one => Assert.Equal(MetadataError.PolicyViolation, one.Error));
        Assert.Equal(MetadataError.InvalidConfig, Protect("yes").Error);
        Assert.True(Protect("false").IsOk && Delete("t").IsOk);
    }

    [Fact]
    public void A_node_that_missed_an_exchange_of_names_gets_it_from_the_difference()
    {
        controller.Create("u", [[1]], ("retention.ms", "5"));
        var (before, other) = (controller.Image, controller.Image.Topics["u"].Id);
        Delete("t");
        Delete("u");
        Undelete("u");
        controller.Do<VerdictReply>(new UndeleteTopic(other, "t"));

        var caughtUp = ImageEvents.Between(before, controller.Image).Aggregate(before, static (image, change) => image.Apply(change));

        Assert.Equal((Id, other), (caughtUp.Topics["u"].Id, caughtUp.Topics["t"].Id));
        Assert.Equal(["retention.ms"], caughtUp.ConfigOf(ConfigResource.Topic("t")).Keys);
        Assert.Equal(["unclean.leader.election.enable"], caughtUp.ConfigOf(ConfigResource.Topic("u")).Keys);
    }

    private static RegisterBroker Registration(int id) => new(new(id), Guid.NewGuid(), [], null) { Features = Feature.Ranges };

    private Verdict Delete(string topic, bool isNode = false) => controller
        .Do<DeleteTopicsReply>(new DeleteTopics([new(topic, default)]) { Window = new(1_000, 2_000), RespectsOwners = !isNode })
        .Topics[0].Verdict;

    private Verdict Undelete(string name) => controller.Do<VerdictReply>(new UndeleteTopic(Id, name)).Verdict;

    private Verdict Protect(string value) => controller.Do<AlterConfigsReply>(new AlterConfigs(
        [new(ConfigResource.Topic("t"), [new(DeletionProtection.Setting, ConfigOperation.Set, value)], Replace: false)],
            ValidateOnly: false))
        .Resources[0].Verdict;
}

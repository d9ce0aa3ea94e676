using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Metadata.Tests;

public sealed class TieringCommandTests
{
    private readonly NewTopic topic = Clusters.New("t", 1, 1, ("remote.storage.enable", "true"));
    private TestController controller = Start(hasStore: true);

    private TopicIdPartition Partition => new(topic.Id, 0);

    private RemoteLog Log => controller.Image.RemoteLogOf(Partition);

    private RemoteLogFence Fence => new(Partition, controller.Partition().LeaderEpoch, Log.Revision);

    [Theory]
    [InlineData("cleanup.policy=compact,delete", "only supports")]
    [InlineData("retention.ms=10 local.retention.ms=11", "local.retention.ms")]
    [InlineData("retention.bytes=10 local.retention.bytes=-1", "local.retention.bytes")]
    [InlineData("remote.log.copy.disable=true local.retention.ms=1", "must be -2")]
    [InlineData("remote.copy.lag.ms=2 local.retention.ms=1", "remote.copy.lag.ms")]
    [InlineData("remote.storage.enable=false", "invalid to disable")]
    public void Conflicting_settings_are_rejected_only_with_a_store(string settings, string message)
    {
        Create();
        Assert.Contains(message, Configure(settings).Message);

        controller = Start(hasStore: false);
        Create();
        Assert.Equal(Verdict.Ok, Configure(settings));
    }

    [Fact]
    public void A_controller_without_the_store_setting_still_protects_remote_data()
    {
        controller = Start(hasStore: false);
        Create();
        Copy(0, 10);

        Assert.Equal(MetadataError.InvalidConfig, Configure("remote.storage.enable=false").Error);
        Assert.Equal(MetadataError.InvalidConfig, Configure("cleanup.policy=compact").Error);
        Assert.Equal(Verdict.Ok, Configure("remote.storage.enable=false remote.log.delete.on.disable=true"));
        Assert.Single(Log.Deleting);
        Expect(new StartRemoteCopy(Fence, Segment(10, 20), Offset.Zero), MetadataError.InvalidRequest);
    }

    [Fact]
    public void The_default_of_a_controller_never_discards_what_the_brokers_tier_by_theirs()
    {
        controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("t", 1, 1) with { Id = topic.Id }], false));
        Copy(0, 10);

        Assert.Contains("explicitly", Configure("remote.log.delete.on.disable=true").Message);
        Assert.Single(Log.Finished);

        Assert.Equal(Verdict.Ok, Configure("remote.storage.enable=false remote.log.delete.on.disable=true"));
        Assert.Empty(Log.Finished);
    }

    [Fact]
    public void Tiering_needs_the_level_which_stays_once_it_was_used()
    {
        var downgrade = new UpdateFeatures([new("tiering.version", 0, FeatureChange.UnsafeDowngrade)], false);
        Expect(downgrade);
        Assert.Contains("tiering.version=1", Create().Message);

        Expect(new UpdateFeatures([new("tiering.version", 1, FeatureChange.Upgrade)], false));
        Create();
        Copy(0, 10);
        controller.Do<DeleteTopicsReply>(new DeleteTopics([new("t", TopicId.Zero)]));
        Expect(new ForgetRemoteTopic(topic.Id));

        Assert.Empty(controller.Image.RemoteTopics);
        Expect(downgrade, MetadataError.InvalidUpdateVersion);
    }

    [Fact]
    public void Stale_commands_change_nothing()
    {
        Create();
        var early = Fence;
        Copy(0, 10);

        Expect(new TruncateRemoteLog(early, Offset.Zero), MetadataError.InvalidUpdateVersion);
        Expect(new TruncateRemoteLog(Fence with { LeaderEpoch = new(-1) }, Offset.Zero), MetadataError.FencedLeaderEpoch);
        Expect(new ForgetRemoteSegments(Partition, [.. Log.Segments.Keys]));
        Expect(new ForgetRemoteTopic(topic.Id));

        Assert.True(Log.Covers(new Offset(10), new LeaderEpoch(0)));
        Assert.False(Log.Covers(new Offset(10), new LeaderEpoch(1)));
    }

    [Fact]
    public void The_catalog_is_bounded()
    {
        Create();
        Copy(0, 10);
        Copy(10, 20);

        Expect(new StartRemoteCopy(Fence, Segment(20, 30), Offset.Zero), MetadataError.PolicyViolation);
    }

    [Fact]
    public void Truncating_a_mirror_keeps_only_the_remote_records_before_the_offset()
    {
        var link = new ClusterLink(Guid.NewGuid(), "east", new("source:9092", ".*"), "source-id");
        Expect(new CreateClusterLink(link));
        controller.Do<CreateTopicsReply>(new CreateMirrorTopics(link.Id, [new(topic, "t", TopicId.Zero)]));
        Copy(0, 10);
        Copy(5, 20);

        var truncation = new MirrorPartitionChange(0, MirrorPartition.Initial, MirrorPartition.Initial) { TruncateTo = 7 };
        Expect(new AlterMirrors(link.Id, [new(topic.Id, MirrorState.Mirroring, MirrorState.Mirroring) { Partitions = [truncation] }]));

        Assert.True(Assert.Single(Log.Finished) is { BaseOffset.Value: 0, EndOffset.Value: 7, IsTruncated: true });
    }

    [Fact]
    public void A_restore_continues_above_the_stored_epochs_and_producer_ids()
    {
        var restore = new RestoreRemoteTopic(topic, [new(0, new(3), [Segment(0, 10) with { LeaderEpoch = new(6) }])], 5_000, false);
        Expect(restore with { Logs = [new(0, new(3), [Segment(10, 20), Segment(0, 10)])] }, MetadataError.InvalidRequest);
        Expect(restore with { ValidateOnly = true });
        Assert.Empty(controller.Image.Topics);

        Expect(restore);

        Assert.Equal((7, 5_000), (Fence.LeaderEpoch.Value, controller.Image.NextProducerId));
        Assert.Equal((3, 10), (Log.StartOffset.Value, Log.EndOffset.Value));
        Expect(restore, MetadataError.TopicAlreadyExists);
    }

    private static TestController Start(bool hasStore)
    {
        var started = new TestController(
            Clusters.Options with { TopicConfigProblem = TopicConfigs.Problem, HasRemoteStore = hasStore, MaxRemoteSegments = 2 });
        started.Do<BrokerRegistration>(new RegisterBroker(new NodeId(1), Guid.NewGuid(), [], null) { Features = Feature.Ranges });
        started.Beat(1);
        return started;
    }

    private static RemoteSegment Segment(long first, long end) =>
        new(Guid.NewGuid(), new(first), new(end), end - first, 0, new(0), [new(new(0), new(first))]);

    private Verdict Create() => controller.Do<CreateTopicsReply>(new CreateTopics([topic], false)).Topics[0].Verdict;

    private Verdict Configure(string settings)
    {
        var edits = settings.Split(' ').Select(static one => new ConfigEdit(one.Split('=')[0], ConfigOperation.Set, one.Split('=')[1]));
        var command = new AlterConfigs([new(ConfigResource.Topic("t"), [.. edits], false)], false);
        return controller.Do<AlterConfigsReply>(command).Resources[0].Verdict;
    }

    private void Copy(long first, long end)
    {
        Expect(new StartRemoteCopy(Fence, Segment(first, end), Offset.Zero));
        Expect(new FinishRemoteCopy(Fence, Log.Started!.Id));
    }

    private void Expect(ControllerCommand command, MetadataError error = MetadataError.None)
    {
        Assert.Equal(error, controller.Do<VerdictReply>(command).Verdict.Error);
        Assert.True(error == MetadataError.None || controller.LastEvents.IsEmpty);
    }
}

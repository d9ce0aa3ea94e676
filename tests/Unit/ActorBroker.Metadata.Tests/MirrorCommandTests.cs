using ActorBroker.Model;
using static ActorBroker.Metadata.MirrorState;

namespace ActorBroker.Metadata.Tests;

public sealed class MirrorCommandTests
{
    private static readonly ClusterLink Link = new(Guid.NewGuid(), "east", new("source:9092", ".*"), "source-id");
    private static readonly ClusterLink Other = Link with { Id = Guid.NewGuid(), Name = "west" };
    private static readonly MirrorPartition Initial = MirrorPartition.Initial;
    private static readonly MirrorPartition Gap = Initial with { StopReason = MirrorStopReason.RetentionGap, StopOffset = 40 };
    private readonly TestController controller = new();
    private readonly NewTopic topic = Clusters.New("t", 1, 1);

    public MirrorCommandTests()
    {
        controller.Do<BrokerRegistration>(new RegisterBroker(new NodeId(1), Guid.NewGuid(), [], null) { Features = Feature.Ranges });
        controller.Beat(1);
    }

    private MirrorTopic Mirror => controller.Image.FindMirror("t")!;

    private int Epoch => controller.Partition().LeaderEpoch.Value;

    [Fact]
    public void Links_need_the_level_and_the_level_needs_every_broker()
    {
        Accept(SetLevel(0));
        Assert.Contains("mirror.version=1", Reject(new CreateClusterLink(Link), MetadataError.InvalidRequest));
        Assert.True(RegisterEarlierVersion().IsOk);
        Assert.Contains("broker 2", Reject(SetLevel(1), MetadataError.InvalidUpdateVersion));

        Accept(new UnregisterBroker(new NodeId(2)));
        Accept(SetLevel(1));
        Accept(new CreateClusterLink(Link));

        Assert.Contains("mirror.version is at level 1", RegisterEarlierVersion().Message);
    }

    [Fact]
    public void The_level_cannot_be_lowered_once_a_link_has_existed()
    {
        Accept(new CreateClusterLink(Link));
        Reject(SetLevel(0), MetadataError.InvalidUpdateVersion);
        Accept(new DeleteClusterLink(Link.Id));
        Reject(SetLevel(0), MetadataError.InvalidUpdateVersion);
    }

    [Fact]
    public void A_dry_run_changes_nothing()
    {
        Accept(new CreateClusterLink(Link) { ValidateOnly = true });

        Assert.Empty(controller.LastEvents);
    }

    [Fact]
    public void Creating_a_link_can_be_repeated_but_its_name_is_unique()
    {
        Accept(new CreateClusterLink(Link));
        Accept(new CreateClusterLink(Link));
        Reject(new CreateClusterLink(Link with { Id = Guid.NewGuid() }), MetadataError.DuplicateResource);
    }

    [Theory]
    [InlineData("a b", "s:1", ".*", "", 0, "name")]
    [InlineData("a", " ", ".*", "", 0, "source")]
    [InlineData("a", "s:1", "*", "", 0, "topic pattern")]
    [InlineData("a", "s:1", ".*", "a/", 0, "prefix")]
    [InlineData("a", "s:1", ".*", "", -1, "bandwidth")]
    public void An_invalid_link_is_rejected(string name, string source, string topics, string prefix, long limit, string reason)
    {
        var link = Link with { Name = name, Settings = new(source, topics) { Prefix = prefix, MaxBytesPerSecond = limit } };

        Assert.Contains(reason, Reject(new CreateClusterLink(link), MetadataError.InvalidConfig));
    }

    [Fact]
    public void A_link_is_altered_only_from_its_current_revision()
    {
        Accept(new CreateClusterLink(Link));
        Accept(new AlterClusterLink(Link with { IsPaused = true }));
        Accept(new AlterClusterLink(Link with { IsPaused = true }));
        Reject(new AlterClusterLink(Link with { SourceClusterId = "other" }), MetadataError.InvalidUpdateVersion);

        Assert.Equal(Link with { IsPaused = true, Revision = 1 }, controller.Image.FindClusterLink("east"));
    }

    [Fact]
    public void A_logged_command_shows_no_secret()
    {
        var properties = ClusterLinkProperties.Of([new("sasl.mechanism", "PLAIN"), new("sasl.pasword", "hunter2")]);

        var text = new CreateClusterLink(Link with { Settings = Link.Settings with { Properties = properties } }).ToString();

        Assert.Contains("sasl.mechanism=PLAIN", text);
        Assert.DoesNotContain("hunter2", text);
    }

    [Fact]
    public void Existing_and_internal_topics_do_not_become_mirrors()
    {
        Start();
        controller.Create("local", [[1]]);

        Assert.Equal(MetadataError.TopicAlreadyExists, Create(Clusters.New("local", 1, 1)));
        Assert.Equal(MetadataError.InvalidRequest, Create(Clusters.New("__consumer_offsets", 1, 1)));
        Assert.Equal([topic.Id], controller.Image.Mirrors.Keys);
    }

    [Fact]
    public void Late_commands_do_not_undo_a_switch()
    {
        Start();
        Switch();

        Assert.Equal(MetadataError.None, Create(topic));
        Reject(Change(Mirroring, Paused), MetadataError.InvalidUpdateVersion);
        Reject(Change(Stopped, Mirroring), MetadataError.InvalidRequest);
        Assert.False(Grow(new CreateMirrorPartitions(Link.Id, [new("t", 2, null)])).IsOk);
        Accept(new AlterClusterLink(Link with { IsSwitched = true }));
        Assert.Equal(MetadataError.InvalidRequest, Create(Clusters.New("late", 1, 1)));
        Assert.Equal(Stopped, Mirror.State);
    }

    [Fact]
    public void Only_its_link_changes_a_mirror()
    {
        Start();
        Accept(new CreateClusterLink(Other));

        Reject(Change(Mirroring, Sealing) with { LinkId = Other.Id }, MetadataError.InvalidRequest);
        Assert.Contains("'east'", Grow(new CreatePartitions([new("t", 2, null)], false)).Message);
        Assert.False(Grow(new CreateMirrorPartitions(Other.Id, [new("t", 2, null)])).IsOk);
        Assert.True(Grow(new CreateMirrorPartitions(Link.Id, [new("t", 2, null)])).IsOk);
        Assert.Equal(2, controller.Image.PartitionCount);
    }

    [Fact]
    public void A_link_is_deleted_only_after_the_switch_whose_offsets_last_as_long_as_the_topic()
    {
        Start();
        Assert.Contains("'t'", Reject(new DeleteClusterLink(Link.Id), MetadataError.InvalidRequest));
        Reject(new AlterClusterLink(Link with { Settings = Link.Settings with { Prefix = "p." } }), MetadataError.InvalidConfig);
        Switch();
        Accept(new DeleteClusterLink(Link.Id));

        Assert.True(Grow(new CreatePartitions([new("t", 2, null)], false)).IsOk);
        Assert.Equal(70, Mirror.PartitionOf(0).SwitchOffset);
        controller.Do<DeleteTopicsReply>(new DeleteTopics([new("t", TopicId.Zero)]));
        Assert.Empty(controller.Image.Mirrors);
    }

    [Fact]
    public void Only_a_change_of_writer_raises_the_leader_epoch()
    {
        Start();
        Accept(Change(Mirroring, Paused));
        Accept(Change(Paused, Promoting));
        Assert.Equal(0, Epoch);

        Switch();

        Assert.Equal((2, 1), (Epoch, Mirror.PartitionOf(0).SealEpoch));
    }

    [Fact]
    public void A_topic_opens_only_when_every_partition_is_sealed()
    {
        Start();
        Grow(new CreateMirrorPartitions(Link.Id, [new("t", 2, null)]));
        Accept(Change(Mirroring, Sealing));

        Assert.Contains("partition 1", Reject(Change(Sealing, Stopped, Seal()), MetadataError.InvalidRequest));
    }

    [Fact]
    public void A_stale_report_does_not_undo_a_truncation()
    {
        Start();
        var report = Change(Mirroring, Mirroring, new MirrorPartitionChange(0, Initial, Gap) { LeaderEpoch = new LeaderEpoch(0) });
        Accept(report);
        Reject(report, MetadataError.InvalidUpdateVersion);

        Accept(Change(Mirroring, Mirroring, new MirrorPartitionChange(0, Gap, Initial) { TruncateTo = 5 }));

        Reject(report, MetadataError.FencedLeaderEpoch);
        Assert.Equal(Initial with { TruncateTo = 5, TruncateEpoch = 1 }, Mirror.PartitionOf(0));
    }

    [Fact]
    public void A_reversal_truncates_behind_a_fence_and_a_cancelled_one_loses_nothing()
    {
        Start();
        Switch();
        var switched = Mirror.PartitionOf(0);
        var truncate = new MirrorPartitionChange(0, switched, switched) { TruncateTo = 90 };
        Reject(Change(Stopped, Stopped, truncate), MetadataError.InvalidRequest);
        Accept(Change(Stopped, Fenced));
        Accept(Change(Fenced, Stopped));
        Assert.Equal(switched, Mirror.PartitionOf(0));

        Accept(Change(Stopped, Fenced));
        Accept(Change(Fenced, Mirroring, truncate));

        Assert.Equal(switched with { SwitchOffset = -1, TruncateTo = 90, TruncateEpoch = 6 }, Mirror.PartitionOf(0));
        Assert.Equal(6, Epoch);
    }

    [Fact]
    public void An_ordinary_topic_can_be_fenced_even_without_a_leader()
    {
        Accept(new CreateClusterLink(Link));
        controller.Do<CreateTopicsReply>(new CreateTopics([topic], false));
        controller.Fence(1);

        Accept(Change(Stopped, Fenced));

        Assert.Equal((true, false, "t"), (Mirror.IsReadOnly, Mirror.AcceptsMirrorAppends, Mirror.SourceName));
        Assert.Equal(NodeId.None, controller.Partition().Leader);
    }

    [Theory]
    [InlineData(500, 500, 1000)]
    [InlineData(7001, 7001, 7001)]
    [InlineData(long.MaxValue, 1L << 62, 1L << 62)]
    public void Producer_ids_continue_above_the_floor_and_never_go_back(long requested, long floor, long next)
    {
        var allocate = new AllocateProducerIds(new NodeId(1), controller.Broker(1).Epoch);
        controller.Do<ProducerIdBlock>(allocate);

        Accept(new RaiseProducerIdFloor(requested));
        Accept(new RaiseProducerIdFloor(1));

        Assert.Equal((floor, next), (controller.Image.ProducerIdFloor, controller.Do<ProducerIdBlock>(allocate).First));
    }

    [Fact]
    public void A_new_mirror_joins_the_promotion_of_its_link_and_keeps_the_link_unswitched()
    {
        Start();
        Accept(new AlterClusterLink(Link with { IsPromoting = true }));
        var late = Clusters.New("late", 1, 1);
        Assert.Equal(MetadataError.None, Create(late));

        Accept(Change(Promoting, Sealing));
        Assert.True(controller.Image.FindClusterLink(Link.Id) is { IsPromoting: true, IsSwitched: false });

        Accept(new AlterMirrors(Link.Id, [new(late.Id, Promoting, Sealing)]));
        Assert.True(controller.Image.FindClusterLink(Link.Id) is { IsPromoting: false, IsSwitched: true });
    }

    [Fact]
    public void The_state_of_level_2_is_rejected_at_level_1()
    {
        Accept(SetLevel(0));
        Accept(SetLevel(1));
        Start();

        Reject(new AlterClusterLink(Link with { IsPromoting = true }), MetadataError.InvalidRequest);
        Reject(Change(Mirroring, Mirroring, new MirrorPartitionChange(0, Initial, new() { MissedFrom = 3 })), MetadataError.InvalidRequest);
    }

    private static UpdateFeatures SetLevel(short level) =>
        new([new("mirror.version", level, level == 0 ? FeatureChange.UnsafeDowngrade : FeatureChange.Upgrade)], false);

    private Verdict RegisterEarlierVersion() => controller.Do<BrokerRegistration>(
        new RegisterBroker(new NodeId(2), Guid.NewGuid(), [], null)
        {
            Features = Feature.Ranges.RemoveAll(static range => range.Name == "mirror.version"),
        }).Verdict;

    private void Start()
    {
        Accept(new CreateClusterLink(Link));
        Assert.Equal(MetadataError.None, Create(topic));
    }

    private void Switch()
    {
        Accept(Change(Mirror.State, Sealing));
        Accept(Change(Sealing, Stopped, Seal()));
    }

    private MirrorPartitionChange Seal() => new(0, Mirror.PartitionOf(0), Initial with { SwitchOffset = 70 });

    private MetadataError Create(NewTopic created) => Assert.Single(
        controller.Do<CreateTopicsReply>(new CreateMirrorTopics(Link.Id, [new(created, created.Name, TopicId.Zero)])).Topics).Verdict.Error;

    private Verdict Grow(ControllerCommand command) => controller.Do<CreatePartitionsReply>(command).Topics[0].Verdict;

    private AlterMirrors Change(MirrorState from, MirrorState to, params MirrorPartitionChange[] partitions) =>
        new(Link.Id, [new(topic.Id, from, to) { Partitions = [.. partitions] }]);

    private void Accept(ControllerCommand command) => Assert.Equal(Verdict.Ok, controller.Do<VerdictReply>(command).Verdict);

    private string? Reject(ControllerCommand command, MetadataError error)
    {
        var verdict = controller.Do<VerdictReply>(command).Verdict;
        Assert.Equal(error, verdict.Error);
        Assert.Empty(controller.LastEvents);
        return verdict.Message;
    }
}

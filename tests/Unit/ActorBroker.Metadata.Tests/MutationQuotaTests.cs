using ActorBroker.Model;

namespace ActorBroker.Metadata.Tests;

/// <summary>Quotas of partitions that clients create and delete: 2 a second, and 22 saved up at most.</summary>
public sealed class MutationQuotaTests
{
    private static readonly MutatingClient Strict = new("u", "c", IsStrict: true);

    private readonly TestController controller = new();

    public MutationQuotaTests()
    {
        controller.Start(1);
        Limit(2);
    }

    [Fact]
    public void A_client_may_overdraw_with_one_topic_and_is_refused_the_next()
    {
        var reply = controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("a", 25, 1), Clusters.New("b", 1, 1), Clusters.New("wrong name", 1, 1)], false) { Client = Strict });

        Assert.Equal([MetadataError.None, MetadataError.ThrottlingQuotaExceeded, MetadataError.InvalidTopicName], reply.Topics.Select(topic => topic.Verdict.Error));
        Assert.Equal(1_500, reply.ThrottleTimeMs);
        Assert.Null(controller.Image.FindTopic("b"));
    }

    [Fact]
    public void It_may_go_on_when_its_tokens_have_come_back()
    {
        Create("a", 25);

        controller.Now += 1_499;
        Assert.Equal((MetadataError.ThrottlingQuotaExceeded, 1), Create("b", 1));
        controller.Now += 1;
        Assert.Equal((MetadataError.None, 0), Create("b", 1));
        Assert.Equal((MetadataError.ThrottlingQuotaExceeded, 500), Create("c", 1));
    }

    [Fact]
    public void An_older_client_gets_everything_and_is_told_to_wait()
    {
        var reply = controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("a", 25, 1), Clusters.New("b", 1, 1)], false) { Client = Strict with { IsStrict = false } });

        Assert.All(reply.Topics, topic => Assert.True(topic.Verdict.IsOk));
        Assert.Equal(2_000, reply.ThrottleTimeMs);
    }

    [Fact]
    public void Growth_and_deletion_count_too()
    {
        Create("a", 20);
        var grown = controller.Do<CreatePartitionsReply>(new CreatePartitions([new MorePartitions("a", 24, null)], false) { Client = Strict });
        var refused = controller.Do<CreatePartitionsReply>(new CreatePartitions([new MorePartitions("a", 25, null)], false) { Client = Strict });
        var deleted = controller.Do<DeleteTopicsReply>(new DeleteTopics([new TopicReference("a", default)]) { Client = Strict });

        Assert.True(grown.Topics[0].Verdict.IsOk);
        Assert.Equal(MetadataError.ThrottlingQuotaExceeded, refused.Topics[0].Verdict.Error);
        Assert.Equal((MetadataError.ThrottlingQuotaExceeded, 1_000), (deleted.Topics[0].Verdict.Error, deleted.ThrottleTimeMs));
        Assert.NotNull(controller.Image.FindTopic("a"));
    }

    [Fact]
    public void Others_and_the_cluster_itself_are_not_held_up()
    {
        Create("a", 25);

        Assert.True(controller.Do<CreateTopicsReply>(Clusters.Create("own")).Topics[0].Verdict.IsOk);
        Assert.True(controller.Do<CreateTopicsReply>(Clusters.Create("others") with { Client = new MutatingClient("v", "c", true) }).Topics[0].Verdict.IsOk);
    }

    [Fact]
    public void A_quota_that_was_a_mistake_holds_nobody_up_when_it_is_mended()
    {
        Limit(1e-300);
        Create("a", 1);
        Assert.Equal(MetadataError.ThrottlingQuotaExceeded, Create("b", 1).Error);

        Limit(2);

        Assert.Equal(MetadataError.None, Create("b", 1).Error);
    }

    [Fact]
    public void A_trial_counts()
    {
        controller.Do<CreateTopicsReply>(new CreateTopics([Clusters.New("a", 25, 1)], ValidateOnly: true) { Client = Strict });

        Assert.Equal(MetadataError.ThrottlingQuotaExceeded, Create("a", 1).Error);
    }

    [Fact]
    public void Full_buckets_take_no_memory()
    {
        var quota = new AppliedQuota(1, default, "", "");
        var buckets = MutationBuckets.Full;
        for (var client = 0; client < 20_000; client++)
        {
            buckets = buckets.Take(quota with { ClientId = client.ToString() }, 1, MonotonicTime.Zero + (client * 10L));
        }

        Assert.InRange(buckets.FullAtMs.Count, 1, 1_000);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(1, "u")]
    public void Limits_and_creators_wait_for_the_services_version(short level, string? creator)
    {
        controller.Succeed(controller.Image with { Features = controller.Image.Features.SetItem("services.version", level) });

        var reply = controller.Do<AlterQuotasReply>(new AlterQuotas([new([new("user", "u")], [new("max_partitions", 1)])], false));
        Create("a", 1);

        Assert.Equal(level == 1, reply.Verdicts[0].IsOk);
        Assert.Equal(creator, controller.Image.CreatorOf(controller.Image.Topics["a"].Id));
    }

    private (MetadataError Error, int ThrottleTimeMs) Create(string topic, int partitions)
    {
        var reply = controller.Do<CreateTopicsReply>(Clusters.Create(topic, partitions) with { Client = Strict });
        return (reply.Topics[0].Verdict.Error, reply.ThrottleTimeMs);
    }

    private void Limit(double partitions) => controller.Do<AlterQuotasReply>(
        new AlterQuotas([new QuotaAlteration([new QuotaEntityPart("user", "u")], [new QuotaEdit("controller_mutation_rate", partitions)])], ValidateOnly: false));
}

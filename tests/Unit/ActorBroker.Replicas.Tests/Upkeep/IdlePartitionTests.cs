using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Upkeep;

public sealed class IdlePartitionTests
{
    [Fact]
    public async Task Each_subscription_gets_only_the_partitions_that_changed()
    {
        await using var node = await TestNode.Start();
        var idle = await node.CreateTopic("idle");
        var busy = await node.CreateTopic("busy");
        await idle.WhenHeardAsync(Eventually.Deadline);
        using var first = node.Partitions.Changes.Subscribe();
        using var second = node.Partitions.Changes.Subscribe();
        Assert.Contains(idle, first.Take());
        Assert.Contains(idle, second.Take());

        await TestAppend.Send(busy, "a");
        await TestAppend.Send(busy, "b");

        Assert.Same(busy, Assert.Single(first.Take()));
        Assert.Same(busy, Assert.Single(second.Take()));
        await Eventually.Holds(() => first.Take().Count == 0);
    }

    [Fact]
    public async Task A_deleted_partition_is_not_revisited()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        using var changes = node.Partitions.Changes.Subscribe();
        await Delete(node, partition);

        changes.Revisit(partition);

        Assert.Empty(changes.Take());
    }

    [Fact]
    public async Task Topic_sizes_follow_appends_and_a_recreated_topic()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        var sizes = node.Partitions.LedSizes;
        Assert.Equal(0, Assert.Single(sizes.Measure()).Bytes);

        await TestAppend.Send(partition, "a");
        Assert.Equal(partition.SizeInBytes, Assert.Single(sizes.Measure()).Bytes);

        await Delete(node, partition);
        partition = await node.CreateTopic("t");
        Assert.Equal(new LedTopicSizes.Total("t", 1, 0), Assert.Single(sizes.Measure()));

        await Delete(node, partition);
        await Eventually.Holds(() => sizes.Measure().Count == 0);
    }

    [Fact]
    public async Task An_idle_log_is_compacted_when_its_lag_has_passed()
    {
        await using var node = await StartWithCleaner();

        var partition = await CreateDirtyTopic(node, ("cleanup.policy", "compact"), ("min.compaction.lag.ms", "500"));

        await AwaitCompaction(partition);
    }

    [Fact]
    public async Task An_idle_log_is_compacted_when_its_policy_changes()
    {
        await using var node = await StartWithCleaner();
        var partition = await CreateDirtyTopic(node);

        var edit = new ConfigEdit("cleanup.policy", ConfigOperation.Set, "compact");
        await node.Ask<AlterConfigsReply>(new AlterConfigs([new ResourceEdits(ConfigResource.Topic("t"), [edit], false)], false));

        await AwaitCompaction(partition);
    }

    private static Task<TestNode> StartWithCleaner() =>
        TestNode.Start(options => options with { Storage = options.Storage with { Cleaner = new CleanerOptions { BackoffMs = 5 } } });

    private static async Task<Partition> CreateDirtyTopic(TestNode node, params (string, string)[] configs)
    {
        var partition = await node.CreateTopic("t", [("segment.bytes", "2000"), ("min.cleanable.dirty.ratio", "0.01"), .. configs]);
        for (var i = 0; i < 4; i++)
        {
            await TestAppend.Send(partition, new string('v', 1500), key: "k");
        }

        return partition;
    }

    private static async Task AwaitCompaction(Partition partition)
    {
        await Eventually.Holds(() => partition.SizeInBytes < 4000);
        Assert.Equal(2, TestAppend.ReadAll(partition).Count);
    }

    private static async Task Delete(TestNode node, Partition partition)
    {
        await node.Ask<DeleteTopicsReply>(new DeleteTopics([new TopicReference(partition.Id.Topic, default)]));
        await Eventually.Holds(() => !node.Partitions.Contains(partition));
    }
}

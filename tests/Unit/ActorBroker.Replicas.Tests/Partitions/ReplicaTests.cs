using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Partitions;

public sealed class ReplicaTests
{
    [Fact]
    public async Task Appended_batches_are_read_in_order_with_the_offsets_that_were_answered()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");

        var outcomes = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => TestAppend.Send(partition, $"value-{i}")));

        Assert.Equal(Enumerable.Range(0, 100).Select(i => (long)i), outcomes.Select(outcome => outcome.BaseOffset.Value));
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"value-{i}"), TestAppend.ReadAll(partition));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Topics_and_records_are_found_again_after_a_restart(bool cleanly)
    {
        await using var node = await TestNode.Start();
        var before = await node.CreateTopic("t", ("retention.ms", "123456789"));
        await TestAppend.Send(before, "kept");

        await node.Restart(cleanly);
        var after = node.Partitions.Find("t", 0)!;

        Assert.Equal(before.TopicId, after.TopicId);
        Assert.Equal(123456789, after.Config.RetentionMs);
        Assert.Equal(["kept"], TestAppend.ReadAll(after));
    }

    [Fact]
    public async Task Group_commit_answers_after_the_flush()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t", ("flush.mode", "group-commit"));

        var outcomes = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => TestAppend.Send(partition, $"v{i}")));

        Assert.All(outcomes, outcome => Assert.Equal(ReplicaError.None, outcome.Error));
        Assert.Equal(50, partition.HighWatermark.Value);
    }

    [Fact]
    public async Task A_batch_whose_producer_had_an_earlier_one_refused_while_it_was_on_its_way_is_not_taken_first()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");

        var overtaking = await TestAppend.Send(partition, "second", afterRefused: true);
        var first = await TestAppend.Send(partition, "first");

        Assert.Equal((ReplicaError.NotLeader, ReplicaError.None), (overtaking.Error, first.Error));
        Assert.Equal(["first"], TestAppend.ReadAll(partition));
    }

    [Fact]
    public async Task An_only_replica_is_enough_whatever_min_insync_replicas_says()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t", ("min.insync.replicas", "2"));

        var accepted = await TestAppend.Send(partition, "all", RequiredAcks.All);

        Assert.Equal((ReplicaError.None, 0), (accepted.Error, accepted.BaseOffset.Value));
    }

    [Fact]
    public async Task Deleted_records_are_no_longer_read()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        await TestAppend.Send(partition, "a");
        await TestAppend.Send(partition, "b");

        var deleted = await partition.DeleteRecordsAsync(new Offset(1));

        Assert.Equal(new DeletedRecords(ReplicaError.None, new Offset(1)), deleted);
        Assert.Equal(["b"], TestAppend.ReadAll(partition));
        Assert.Equal(ReplicaError.OffsetOutOfRange, partition.Read(Offset.Zero, 100, ReadIsolation.HighWatermark, true, LeaderEpoch.Unknown).Error);
        Assert.Equal(ReplicaError.OffsetOutOfRange, (await partition.DeleteRecordsAsync(new Offset(9))).Error);
    }

    [Fact]
    public async Task A_fetch_that_waits_hears_of_appends_and_of_the_topics_end()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        using var woken = new SemaphoreSlim(0);
        using var fetch = new FetchPurgatory().Enter([partition], () => woken.Release());
        fetch.BeginLook();
        fetch.Await(missing: 1);

        await TestAppend.Send(partition, "a");
        Assert.True(await woken.WaitAsync(Eventually.Deadline));
        fetch.BeginLook();
        fetch.Await(missing: 1_000_000);
        await TestAppend.Send(partition, "b");
        Assert.Equal(0, woken.CurrentCount);

        await node.Ask<DeleteTopicsReply>(new DeleteTopics([new TopicReference("t", default)]));
        Assert.True(await woken.WaitAsync(Eventually.Deadline));

        // The removal from the node can wake the fetch first. The replica's stop must then wake it again.
        fetch.BeginLook();
        if (partition.IsServing)
        {
            fetch.Await(missing: 1_000_000);
            Assert.True(await woken.WaitAsync(Eventually.Deadline));
        }

        Assert.False(partition.IsServing);
    }

    [Fact]
    public async Task The_cleaner_keeps_the_last_record_of_each_key_of_closed_segments()
    {
        var cleaner = new CleanerOptions { BackoffMs = 5 };
        await using var node = await TestNode.Start(options => options with { Storage = options.Storage with { Cleaner = cleaner } });
        var partition = await node.CreateTopic("t", ("cleanup.policy", "compact"), ("segment.bytes", "2000"), ("min.cleanable.dirty.ratio", "0.01"));
        for (var i = 0; i < 200; i++)
        {
            await TestAppend.Send(partition, $"v{i}", key: $"k{i % 3}");
        }

        await Eventually.Holds(() => TestAppend.ReadAll(partition).Count <= 60);

        Assert.Equal(["v197", "v198", "v199"], TestAppend.ReadAll(partition).TakeLast(3));
        Assert.Equal(200, partition.HighWatermark.Value);
    }
}

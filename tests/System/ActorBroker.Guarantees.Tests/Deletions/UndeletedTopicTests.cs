using ActorBroker.Protocol;

namespace ActorBroker.Guarantees.Tests.Deletions;

public sealed class UndeletedTopicTests : UndeleteTest
{
    [Fact]
    public async Task A_topic_returns_with_its_records_offsets_settings_and_positions()
    {
        await StartAsync();
        var id = await CreateAsync(Orders, "a", "b", "c");
        await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Orders, 0)] = 1 });
        await CommitAsync("billing", Orders, 2);
        await DeleteAsync(Orders);

        Assert.Equal(id, await Admin.Deletions.UndeleteAsync(Orders));

        await ProduceAsync(Orders, "d");
        Assert.Equal(("1:b 2:c 3:d", "orders:2", ""), (await ReadAsync(Orders), await PositionsAsync("billing"), await DeletedAsync()));
        Assert.Equal(
            "2000000", (await Admin.DescribeConfigsAsync([ConfigResource.Topic(Orders)], ["max.message.bytes"]))[0].Entries[0].Value);
    }

    [Fact]
    public async Task Clients_see_nothing_of_a_deleted_topic()
    {
        await StartAsync();
        var hidden = HiddenTopicName.Of(new(await CreateAsync(Orders, "a")));
        await CommitAsync("billing", Orders, 1);

        await DeleteAsync(Orders);

        Assert.Equal([TopicName.ConsumerOffsets], (await Admin.ListTopicsAsync(includeInternal: true)).Select(static topic => topic.Name));
        Assert.All((await Admin.DescribeLogDirsAsync(null, null)).SelectMany(static directory => directory.Replicas),
            static replica => Assert.Equal(TopicName.ConsumerOffsets, replica.Partition.Topic));
        Assert.Equal((Orders, ""), (await DeletedAsync(), await PositionsAsync("billing")));
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Admin.DescribeTopicsAsync([hidden]))[0].Error);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Admin.DescribeConfigsAsync([ConfigResource.Topic(hidden)]))[0].Error);
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, (await Admin.DeleteTopicsAsync([hidden]))[0].Error);
    }

    [Fact]
    public async Task A_topic_returns_under_a_new_name_next_to_its_successor()
    {
        await StartAsync();
        await CreateAsync(Orders, "a", "b");
        await CommitAsync("billing", Orders, 2);
        await DeleteAsync(Orders);
        await CreateAsync(Orders, "new");
        Assert.Equal("", await PositionsAsync("billing"));
        await CommitAsync("billing", Orders, 1);

        Assert.Equal(ErrorCode.TopicAlreadyExists, await ErrorOfAsync(() => UndeleteAsync(Orders)));
        await UndeleteAsync(Orders, "old");

        Assert.Equal(("0:a 1:b", "0:new"), (await ReadAsync("old"), await ReadAsync(Orders)));
        Assert.Equal("old:2 orders:1", await PositionsAsync("billing"));
    }

    [Fact]
    public async Task Repeating_an_undelete_does_not_bring_back_an_older_topic()
    {
        await StartAsync();
        var older = await CreateAsync(Orders, "older");
        await DeleteAsync(Orders);
        await CreateAsync(Orders, "newer");
        await DeleteAsync(Orders);

        await UndeleteAsync(Orders, "copy");
        await UndeleteAsync(Orders, "copy");

        Assert.Equal(("0:newer", older), (await ReadAsync("copy"), Assert.Single(await Admin.Deletions.ListAsync()).TopicId));
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, await ErrorOfAsync(() => UndeleteAsync("other")));
        Assert.Equal(ErrorCode.InvalidTopicException, await ErrorOfAsync(() => UndeleteAsync(Orders, "no spaces")));
    }

    [Fact]
    public async Task A_share_group_continues_where_it_was()
    {
        await StartAsync();
        await CreateAsync(Orders, "a");
        await Admin.AlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, "workers")] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        });
        Assert.Equal(0, await AcceptAsync(Orders));
        await ProduceAsync(Orders, "b");
        var before = Assert.Single(await Admin.ListShareGroupOffsetsAsync("workers"));

        await DeleteAsync(Orders);
        Assert.Empty(await Admin.ListShareGroupOffsetsAsync("workers"));
        Kafka.Advance(TimeSpan.FromMinutes(30));
        await UndeleteAsync(Orders, "jobs");

        var position = Assert.Single(await Admin.ListShareGroupOffsetsAsync("workers"));
        Assert.Equal(before with { Partition = new("jobs", 0) }, position);
        Assert.Equal(1, await AcceptAsync("jobs"));
    }

    [Theory]
    [InlineData(true, null, false)]
    [InlineData(false, null, false)]
    [InlineData(true, "old", false)]
    [InlineData(true, "old", true)]
    [InlineData(false, "old", true)]
    public async Task An_open_transaction_gets_its_real_outcome(bool commits, string? newName, bool endsAfterUndelete)
    {
        await StartAsync();
        await CreateAsync(Orders, "before");
        await CommitAsync("billing", Orders, 0);
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, TransactionalId = "shop" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord(Orders, "key", "open"));
        await producer.SendOffsetsToTransactionAsync(
            new Dictionary<TopicPartition, OffsetAndMetadata> { [new(Orders, 0)] = new(1) }, new("billing"));

        await DeleteAsync(Orders);
        await (newName is null ? Task.CompletedTask : CreateAsync(Orders));
        await (endsAfterUndelete ? UndeleteAsync(Orders, newName) : Task.CompletedTask);
        await (commits ? producer.CommitTransactionAsync() : producer.AbortTransactionAsync());
        await UndeleteAsync(Orders, newName);

        var name = newName ?? Orders;
        await ProduceAsync(name, "after");
        await Kafka.ExpectAsync(name, static record => record.Value!.Value.Span.SequenceEqual("after"u8), committed: true);
        Assert.Matches(commits ? @"^0:before 1:open \d:after$" : @"^0:before \d:after$", await ReadAsync(name));
        await Eventually.Holds(async () => await PositionsAsync("billing") == $"{name}:{(commits ? 1 : 0)}");
    }

    [Fact]
    public async Task A_deleted_topic_and_its_successor_survive_a_power_failure()
    {
        await StartAsync(configure: static options => options.Config("topics.defaults.flush.mode", "group-commit"));
        var id = await CreateAsync(Orders, "a", "b");
        await Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(Orders, 0)] = 1 });
        await CommitAsync("billing", Orders, 2);
        await DeleteAsync(Orders);
        await CreateAsync(Orders, "new");

        await Kafka.Nodes[0].KillAsync(losesPower: true);
        await Kafka.Nodes[0].StartAsync();
        await UndeleteAsync(Orders, "old");

        Assert.Equal(("1:b", "0:new", "old:2"), (await ReadAsync("old"), await ReadAsync(Orders), await PositionsAsync("billing")));
        Assert.EndsWith("old-0", Assert.Single(DirectoriesOf(id)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_broker_that_missed_two_topics_exchanging_their_names_keeps_both_logs()
    {
        await StartAsync(brokers: 3);
        var (left, right) = (await CreateAsync("left", "l"), await CreateAsync("right", "r"));
        const string marker = "kept.txt";
        Array.ForEach([.. DirectoriesOf(left), .. DirectoriesOf(right)], path => File.WriteAllText(Path.Combine(path, marker), ""));
        await Kafka.Nodes[2].KillAsync();

        // The node may have been the controller. As on Kafka, a deletion that is retried during the election can find its topic gone.
        await Eventually.Holds(async () =>
            (await Admin.DescribeTopicsAsync(["left", "right"])).All(static one => one.Partitions[0].Isr.Count == 2));
        await DeleteAsync("left");
        await DeleteAsync("right");
        await UndeleteAsync("left", "right");
        await UndeleteAsync("right", "left");
        await Kafka.Nodes[2].StartAsync();

        await Eventually.Holds(async () =>
            (await Admin.DescribeTopicsAsync(["left", "right"])).All(static one => one.Partitions[0].Isr.Count == 3));
        await Eventually.Holds(() => DirectoriesOf(left).Count(path => path.EndsWith("right-0", StringComparison.Ordinal)) == 3
            && DirectoriesOf(right).Count(path => path.EndsWith("left-0", StringComparison.Ordinal)) == 3);
        Assert.All([.. DirectoriesOf(left), .. DirectoriesOf(right)], path => Assert.True(File.Exists(Path.Combine(path, marker))));
        Assert.Equal(("0:r", "0:l"), (await ReadAsync("left"), await ReadAsync("right")));
    }

    [Fact]
    public async Task A_topic_whose_only_copy_was_lost_does_not_return_empty()
    {
        await StartAsync();
        var id = await CreateAsync(Orders, "a");
        await DeleteAsync(Orders);
        await Eventually.Holds(() => DirectoriesOf(id) is [var path] && path.Contains("__deleted_", StringComparison.Ordinal));
        await Kafka.Nodes[0].EndAsync(closesLogs: true);
        Directory.Delete(DirectoriesOf(id)[0], recursive: true);
        await Kafka.Nodes[0].StartAsync();

        Assert.Equal([0], Assert.Single(await Admin.Deletions.ListAsync()).OfflinePartitions);
        Assert.Equal(ErrorCode.PolicyViolation, await ErrorOfAsync(() => UndeleteAsync(Orders)));
        await Admin.Deletions.UndeleteAsync(Orders, allowOffline: true);
        Assert.Equal(-1, (await Admin.DescribeTopicsAsync([Orders]))[0].Partitions[0].Leader);
    }

    private async Task<long> AcceptAsync(string topic)
    {
        await using var consumer = new KafkaShareConsumer(new() { BootstrapServers = Kafka.BootstrapServers, GroupId = "workers" });
        await consumer.SubscribeAsync(topic);
        var record = await consumer.ConsumeAsync(Eventually.Deadline);
        await consumer.AcknowledgeAsync(record!);
        await consumer.CommitAsync();
        await consumer.CloseAsync();
        return record!.Offset;
    }
}

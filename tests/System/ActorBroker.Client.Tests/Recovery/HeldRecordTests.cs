using System.Collections.Concurrent;
using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Testing;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Tests;

/// <summary>The consumer moves partitions only between records, commits only finished ones, and reports failed commits.</summary>
public sealed class HeldRecordTests(HeldRecordTests.Cluster cluster) : IClassFixture<HeldRecordTests.Cluster>
{
    private readonly string topic = $"t{Guid.NewGuid():N}";

    public static TheoryData<string> Protocols => ["range", "cooperative-sticky", "consumer"];

    private TestKafka Kafka => cluster.Kafka;

    [Theory]
    [MemberData(nameof(Protocols))]
    [Trait("Category", "Slow")]
    public async Task A_partition_moves_only_after_its_records_are_committed(string protocol)
    {
        await CreateAsync(partitions: 2, records: 1);
        await using var first = await SubscribeAsync(protocol, ("enable.auto.commit", "false"));
        ConsumeResult[] held = [await NextAsync(first), await NextAsync(first)];

        await using var second = await SubscribeAsync(protocol, ("client.id", $"second-{topic}"));
        await Kafka.ExpectGroupAsync(topic, static group => group.Members.Count == 2, Eventually.Deadline);
        var before = Heartbeats();
        await Eventually.Holds(() => Heartbeats() >= before + 3, "the first member keeps its session alive");

        Assert.Equal((2, 0), (first.Assignment.Count, second.Assignment.Count));
        await first.CommitAsync();
        await Eventually.Holds(() => second.Assignment is [var moved] && second.PositionOf(moved) == 1);
        await Eventually.Holds(() => first.Assignment.Count == 1);
        var stale = new Dictionary<TopicPartition, OffsetAndMetadata> { [second.Assignment[0]] = new(0) };
        Assert.Equal(ErrorCode.RebalanceInProgress, (await Assert.ThrowsAsync<KafkaException>(() => first.CommitAsync(stale))).Error);
        Assert.Equal(held.Length, await CommittedAsync());

        int Heartbeats() =>
            Kafka.Requests.Count(seen => seen.ClientId == topic && seen.Api is ApiKey.Heartbeat or ApiKey.ConsumerGroupHeartbeat);
    }

    [Theory]
    [MemberData(nameof(Protocols))]
    [Trait("Category", "Slow")]
    public async Task A_commit_throws_after_the_member_has_exceeded_the_poll_interval(string protocol)
    {
        await CreateAsync(partitions: 1, records: 2);
        await using var consumer = await SubscribeAsync(protocol, ("enable.auto.commit", "false"), ("max.poll.interval.ms", "1000"));
        var record = await NextAsync(consumer);

        await Eventually.Holds(() => consumer.Assignment.Count == 0);

        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [record.Partition] = new(1) };
        Assert.Contains("max.poll.interval.ms", (await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync())).Message);
        await Assert.ThrowsAsync<KafkaException>(() => consumer.CommitAsync(offsets));
        Assert.Equal(0, (await NextAsync(consumer)).Offset);
    }

    [Theory]
    [InlineData("throw", 2)]
    [InlineData("break", 2)]
    [InlineData("close", 3)]
    [InlineData("cancel", 3)]
    public async Task The_last_record_is_committed_only_if_it_is_known_to_be_processed(string ending, long committed)
    {
        await CreateAsync(partitions: 1, records: 5);
        using var stop = new CancellationTokenSource(Eventually.Deadline);

        var failure = await Xunit.Record.ExceptionAsync(async () =>
        {
            await using var consumer = await SubscribeAsync("range");
            await foreach (var record in consumer.ConsumeAllAsync(stop.Token).Where(static record => record.Offset == 2))
            {
                await (ending switch
                {
                    "throw" => throw new InvalidDataException(),
                    "close" => consumer.CloseAsync(),
                    "cancel" => stop.CancelAsync(),
                    _ => Task.CompletedTask,
                });
                if (ending != "cancel")
                {
                    break;
                }
            }
        });

        Assert.Equal((ending == "throw", committed), (failure is not null, await CommittedAsync()));
    }

    [Fact]
    public async Task A_listener_does_not_commit_the_record_that_failed()
    {
        await CreateAsync(partitions: 1, records: 3);
        await using (var consumer = new KafkaConsumer(Options("range", ("enable.auto.commit", "false"))))
        {
            await consumer.SubscribeAsync([topic], new CommittingListener(consumer));
            await NextAsync(consumer);
            await NextAsync(consumer);
        }

        Assert.Equal(1, await CommittedAsync());
    }

    [Fact]
    public async Task Disposal_does_not_move_an_explicit_commit_back()
    {
        await CreateAsync(partitions: 1, records: 3);
        await using (var consumer = await SubscribeAsync("range"))
        {
            var record = await NextAsync(consumer);
            await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [record.Partition] = new(1) });
        }

        Assert.Equal(1, await CommittedAsync());
    }

    [Fact]
    public async Task Disposal_commits_the_last_record_on_request()
    {
        await CreateAsync(partitions: 1, records: 3);
        await using (var consumer = await SubscribeAsync("range", ("finish.on.dispose", "true")))
        {
            await NextAsync(consumer);
        }

        Assert.Equal(1, await CommittedAsync());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    [Trait("Category", "Slow")]
    public async Task A_share_consumer_that_is_disposed_accepts_its_last_record_only_on_request(bool finishes, long nextOffset)
    {
        await CreateAsync(partitions: 1, records: 3);
        var earliest = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, topic)] = [new("share.auto.offset.reset", ConfigOperation.Set, "earliest")],
        };
        (await Kafka.Admin.AlterConfigsAsync(earliest))[0].ThrowIfFailed();
        var options = new ShareConsumerOptions { BootstrapServers = Kafka.BootstrapServers, GroupId = topic, FinishOnDispose = finishes };
        await using (IKafkaShareConsumer failing = new KafkaShareConsumer(options))
        {
            await failing.SubscribeAsync(topic);
            await failing.ConsumeAsync(Eventually.Deadline);
            await failing.ConsumeAsync(Eventually.Deadline);
        }

        await using var next = new KafkaShareConsumer(options);
        await next.SubscribeAsync(topic);

        Assert.Equal(nextOffset, (await next.ConsumeAsync(Eventually.Deadline))?.Offset);
    }

    [Fact]
    public async Task Only_stored_offsets_are_committed_if_the_application_stores_them()
    {
        await CreateAsync(partitions: 1, records: 4);
        await using IKafkaConsumer consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = Kafka.BootstrapServers, GroupId = topic, AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoOffsetStore = false,
        });
        await consumer.SubscribeAsync(topic);
        ConsumeResult[] records = [await NextAsync(consumer), await NextAsync(consumer), await NextAsync(consumer)];

        consumer.StoreOffset(records[1]);
        consumer.StoreOffset(records[0]);
        consumer.Seek(records[2].Partition, 2);
        await consumer.CloseAsync();

        Assert.Equal(2, await CommittedAsync());
    }

    [Fact]
    public async Task An_automatic_commit_that_is_denied_reaches_the_application()
    {
        await using var kafka = await TestKafka.StartAsync(options => options.Topic(topic));
        kafka.Faults.Answer(ApiKey.OffsetCommit, ErrorCode.GroupAuthorizationFailed, times: 1000);
        await using var consumer = new KafkaConsumer(
            new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, GroupId = topic, AutoCommitIntervalMs = 50 });
        await consumer.SubscribeAsync(topic);

        var error = await Assert.ThrowsAsync<KafkaException>(async () => await consumer.ConsumeAsync(Eventually.Deadline));

        Assert.Equal(ErrorCode.GroupAuthorizationFailed, error.Error);
        await Assert.ThrowsAsync<KafkaException>(() => consumer.CloseAsync());
    }

    [Theory]
    [InlineData(@"\Q{0}\E(?P<suffix>-[[:digit:]]+)?", true)]
    [InlineData("^{0}", false)]
    [Trait("Category", "Slow")]
    public async Task A_classic_group_follows_a_pattern(string format, bool isWholeName)
    {
        await CreateAsync(partitions: 1, records: 0);
        await using var consumer = new KafkaConsumer(Options("range", ("metadata.max.age.ms", "100")));
        var pattern = format.Replace("{0}", topic, StringComparison.Ordinal);
        await (isWholeName ? consumer.SubscribeToPatternAsync(pattern) : consumer.SubscribeAsync(pattern));
        await Eventually.Holds(() => consumer.Assignment.Count == 1);

        await Kafka.Admin.CreateTopicsAsync([new($"x{topic}", 1), new($"{topic}-1", 1)]);
        await Eventually.Holds(() => consumer.Assignment.Select(static one => one.Topic).Order().SequenceEqual([topic, $"{topic}-1"]));

        await Kafka.Admin.DeleteTopicsAsync([$"{topic}-1"]);
        await Eventually.Holds(() => consumer.Assignment.SequenceEqual([new(topic, 0)]));
        await Assert.ThrowsAsync<ArgumentException>(() => consumer.SubscribeToPatternAsync("("));
    }

    [Theory]
    [InlineData("latest")]
    [InlineData("none")]
    public async Task A_recreated_topic_is_not_read_at_the_old_position(string reset)
    {
        await CreateAsync(partitions: 1, records: 3);
        await using var consumer = new KafkaConsumer(Options("range", ("auto.offset.reset", reset), ("allow.auto.create.topics", "false")));
        consumer.Assign(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 2 });
        await NextAsync(consumer);
        consumer.Pause(consumer.Assignment);

        await Kafka.Admin.DeleteTopicsAsync([topic]);
        await CreateAsync(partitions: 1, records: 6);
        consumer.Resume(consumer.Assignment);

        if (reset == "none")
        {
            Assert.Equal(ErrorCode.UnknownTopicId, (await Assert.ThrowsAsync<KafkaException>(() => NextAsync(consumer))).Error);
            consumer.Seek(new(topic, 0), 0);
        }

        var first = await NextAsync(consumer);
        Assert.Equal(0, first.Offset);
        await Assert.ThrowsAsync<KafkaException>(
            () => consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [first.Partition] = new(3) }));
    }

    [Fact]
    public async Task A_partition_that_is_paused_before_its_first_fetch_detects_a_recreated_topic()
    {
        await CreateAsync(partitions: 1, records: 3);
        await using var consumer = new KafkaConsumer(
            Options("range", ("allow.auto.create.topics", "false"), ("metadata.max.age.ms", "100")));
        consumer.Assign(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 3 });
        consumer.Pause(consumer.Assignment);
        await Eventually.Holds(() => consumer.FindPosition(new(topic, 0)) is { Offset: 3 } at && at.TopicId != Guid.Empty);

        await Kafka.Admin.DeleteTopicsAsync([topic]);
        await CreateAsync(partitions: 1, records: 6);
        await Eventually.Holds(() => consumer.PositionOf(new(topic, 0)) == 0);
        consumer.Resume(consumer.Assignment);

        Assert.Equal(0, (await NextAsync(consumer)).Offset);
    }

    [Fact]
    public async Task An_offset_that_was_looked_up_for_another_topic_id_is_neither_read_nor_reset()
    {
        await CreateAsync(partitions: 1, records: 6);
        await using var consumer = new KafkaConsumer(Options("range"));
        var clusterId = (await Kafka.Admin.DescribeClusterAsync()).ClusterId;
        var id = (await Kafka.Admin.DescribeTopicsAsync([topic]))[0].TopicId;

        consumer.AddPartitions([new(new(topic, 0), new(2) { TopicId = Guid.NewGuid() })], clusterId);

        var error = await Assert.ThrowsAsync<KafkaException>(() => NextAsync(consumer));
        Assert.Equal((ErrorCode.InconsistentTopicId, true), (error.Error, error.IsRetriable));
        consumer.RemovePartitions(consumer.Assignment);
        consumer.AddPartitions([new(new(topic, 0), new(4) { TopicId = id })], clusterId);
        Assert.Equal(4, (await NextAsync(consumer)).Offset);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_offset_in_a_deleted_topic_is_not_committed_together_with_one_in_its_successor(bool isTransactional)
    {
        await CreateAsync(partitions: 2, records: 1);
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata>
        {
            [new(topic, 0)] = new(1) { TopicId = (await Kafka.Admin.DescribeTopicsAsync([topic]))[0].TopicId },
            [new(topic, 1)] = new(1) { TopicId = Guid.NewGuid() },
        };

        if (isTransactional)
        {
            var options = new ProducerOptions { BootstrapServers = Kafka.BootstrapServers, TransactionalId = topic };
            await using var producer = new KafkaProducer(options);
            await producer.InitTransactionsAsync();
            producer.BeginTransaction();
            await Assert.ThrowsAsync<KafkaException>(() => producer.SendOffsetsToTransactionAsync(offsets, new(topic)));
            await producer.AbortTransactionAsync();
        }
        else
        {
            var results = await Kafka.Admin.AlterGroupOffsetsAsync(topic, offsets);
            Assert.Equal([ErrorCode.UnknownTopicId, ErrorCode.UnknownTopicId], results.Select(static result => result.Error));
        }

        Assert.Empty(await Kafka.Admin.ListGroupOffsetsAsync(topic));
    }

    [Fact]
    public async Task An_offset_reset_is_logged_with_both_offsets()
    {
        await CreateAsync(partitions: 1, records: 5);
        await Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 4 });
        var log = new Warnings();
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = Kafka.BootstrapServers, AutoOffsetReset = AutoOffsetReset.Earliest, LoggerFactory = log,
        });
        consumer.Assign(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 1 });

        Assert.Equal(4, (await NextAsync(consumer)).Offset);
        await Eventually.Holds(() => log.Any(text => text.Contains($"position 1 of {topic}-0") && text.EndsWith("offset 4")));
    }

    [Fact]
    public async Task A_consumer_reads_from_the_replica_in_its_rack_while_that_is_available()
    {
        await using var kafka = await TestKafka.StartAsync(options =>
        {
            (options.Brokers, options.Racks) = (2, ["a", "b"]);
            options.Topic(topic, replicationFactor: 2)
                .Config("replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector");
        });
        var follower = 3 - (await kafka.Admin.DescribeTopicsAsync([topic]))[0].Partitions[0].Leader;
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new(topic, null, "first"));
        await using var consumer = new KafkaConsumer(
            new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, ClientId = "near", ClientRack = follower == 1 ? "a" : "b" });
        consumer.Assign(new Dictionary<TopicPartition, long> { [new(topic, 0)] = 0 });

        Assert.Equal("first", (await NextAsync(consumer)).ValueText);
        await Eventually.Holds(() => kafka.Requests.Any(seen => seen is { ClientId: "near", Api: ApiKey.Fetch } && seen.Node == follower));
        await producer.ProduceAsync(new(topic, null, "second"));
        Assert.Equal("second", (await NextAsync(consumer)).ValueText);
    }

    private static async Task<ConsumeResult> NextAsync(IKafkaConsumer consumer) =>
        await consumer.ConsumeAsync(Eventually.Deadline) ?? throw new TimeoutException("No record has arrived.");

    private async Task CreateAsync(int partitions, int records)
    {
        await Eventually.Holds(async () => (await Kafka.Admin.CreateTopicsAsync([new(topic, partitions)]))[0].Succeeded);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Kafka.BootstrapServers });
        await Task.WhenAll(Enumerable.Range(0, partitions * records)
            .Select(index => producer.ProduceAsync(new(topic, null, $"{index}") { Partition = index % partitions })));
    }

    private ConsumerOptions Options(string protocol, params (string Name, string Value)[] more)
    {
        var settings = new Dictionary<string, string>
        {
            ["bootstrap.servers"] = Kafka.BootstrapServers, ["group.id"] = topic, ["client.id"] = topic, ["auto.offset.reset"] = "earliest",
            [protocol == "consumer" ? "group.protocol" : "partition.assignment.strategy"] = protocol,
        };
        if (protocol != "consumer")
        {
            settings["heartbeat.interval.ms"] = "100";
        }

        Array.ForEach(more, setting => settings[setting.Name] = setting.Value);
        return ConsumerOptions.FromProperties(settings);
    }

    private async Task<KafkaConsumer> SubscribeAsync(string protocol, params (string, string)[] more)
    {
        var consumer = new KafkaConsumer(Options(protocol, more));
        await consumer.SubscribeAsync(topic);
        return consumer;
    }

    private async Task<long> CommittedAsync() => (await Kafka.GroupAsync(topic)).Committed.Values.Sum();

    public sealed class Cluster : IAsyncLifetime
    {
        public TestKafka Kafka { get; private set; } = null!;

        public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(static options => options
            .Config("group.initial.rebalance.delay.ms", "0").Config("group.consumer.min.heartbeat.interval.ms", "100")
            .Config("group.consumer.heartbeat.interval.ms", "100"));

        public async Task DisposeAsync() => await Kafka.DisposeAsync();
    }

    private sealed class CommittingListener(KafkaConsumer consumer) : IRebalanceListener
    {
        public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;

        public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) =>
            consumer.CommitAsync(cancellation);

        public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;
    }

    private sealed class Warnings : ConcurrentQueue<string>, ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel level, EventId id, TState state, Exception? error, Func<TState, Exception?, string> formatter) =>
            Enqueue(formatter(state, error));

        public void Dispose() => Clear();
    }
}

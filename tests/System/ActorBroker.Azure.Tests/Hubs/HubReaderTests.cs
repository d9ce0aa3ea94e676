using ActorBroker.Client;
using ActorBroker.Records;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using static ActorBroker.Azure.Tests.Hubs.TestHub;

namespace ActorBroker.Azure.Tests.Hubs;

[Collection(nameof(AzureClusters))]
public sealed class HubReaderTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_reader_starts_at_an_offset_a_sequence_number_or_the_end(int nodes)
    {
        await using var hub = await CreateAsync(clusters.Of(nodes));
        await hub.SendAsync(Numbers(1000));
        var (latest, afterLast) = (hub.Receiver(EventPosition.Latest), hub.Receiver(EventPosition.FromSequenceNumber(999, false)));
        Assert.Empty(await latest.ReceiveBatchAsync(1, TimeSpan.FromMilliseconds(10)));

        await hub.SendAsync("1000");

        Assert.Equal(Numbers(1001), await TakeBodiesAsync(hub.Receiver(), 1001));
        Assert.Equal(["5"], await TakeBodiesAsync(hub.Receiver(EventPosition.FromOffset("5"))));
        Assert.Equal(["6"], await TakeBodiesAsync(hub.Receiver(EventPosition.FromOffset("5", isInclusive: false))));
        Assert.Equal(["7"], await TakeBodiesAsync(hub.Receiver(EventPosition.FromSequenceNumber(7))));
        Assert.Equal(["1000", "1000"], [.. await TakeBodiesAsync(latest), .. await TakeBodiesAsync(afterLast)]);
        var beyond = hub.Receiver(EventPosition.FromSequenceNumber(1001, isInclusive: false));
        Assert.Contains("system is '1000'", (await Assert.ThrowsAsync<ArgumentException>(() => TakeAsync(beyond))).Message);
    }

    [Theory]
    [InlineData("offset", true)]
    [InlineData("offset", false)]
    [InlineData("sequence number", false)]
    public async Task A_position_beyond_the_end_is_rejected_in_the_words_that_programs_recover_by(string kind, bool isInclusive)
    {
        await using var hub = await CreateAsync(clusters.Single);
        await hub.SendAsync("a", "b");
        var position = kind == "offset" ? EventPosition.FromOffset("7", isInclusive) : EventPosition.FromSequenceNumber(7, isInclusive);

        var error = await Assert.ThrowsAsync<ArgumentException>(() => TakeAsync(hub.Receiver(position)));

        Assert.StartsWith($"The supplied {kind} '7' is invalid. The last {kind} in the system is '1'", error.Message);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_checkpoint_from_before_a_truncation_resumes_where_the_logs_diverge()
    {
        await using var cluster = await AzureCluster.StartAsync();
        await using var hub = await CreateAsync(cluster);
        var producer = hub.KafkaProducer();
        await Task.WhenAll(Numbers(4).Select(body => producer.ProduceAsync(new ProducerRecord(hub.Name, null, body))));
        await TakeAsync(hub.Receiver(), 4);
        await Eventually.Holds(async () =>
            await cluster.Kafka.Admin.ListGroupOffsetsAsync("_actorbroker-queues-hub-$default") is [{ Offset: 4 }]);

        await cluster.Kafka.Nodes[0].KillAsync();
        Assert.True(cluster.Kafka.Nodes[0].LoseUnsyncedTail(hub.Name) > 0);
        await cluster.Kafka.Nodes[0].StartAsync();
        await hub.SendAsync("v", "w", "x", "y", "z");

        Assert.Equal(["v"], await TakeBodiesAsync(hub.Receiver(EventPosition.FromOffset("3", isInclusive: false))));
    }

    [Fact]
    public async Task A_checkpoint_from_a_deleted_hub_starts_at_the_first_event_of_its_successor()
    {
        await using var hub = await CreateAsync(clusters.Single);
        var admin = clusters.Single.Kafka.Admin;
        await hub.SendAsync("a", "b");
        var slowCommits = clusters.Single.Kafka.Faults.Delay(ActorBroker.Protocol.ApiKey.OffsetCommit, TimeSpan.FromMilliseconds(300));
        await TakeAsync(hub.Receiver(), 2);
        slowCommits.Stop();

        (await admin.DeleteTopicsAsync([hub.Name]))[0].ThrowIfFailed();
        (await admin.CreateTopicsAsync([new NewTopic(hub.Name, 1)]))[0].ThrowIfFailed();
        await hub.SendAsync("x", "y", "z");

        Assert.Equal(["x"], await TakeBodiesAsync(hub.Receiver(EventPosition.FromOffset("1", isInclusive: false))));
    }

    [Fact]
    public async Task A_reader_starts_after_a_time_even_if_that_is_still_ahead()
    {
        await using var hub = await CreateAsync(clusters.Single);
        var (producer, nowMs) = (hub.KafkaProducer(), clusters.Single.Kafka.Now.ToUnixTimeMilliseconds());
        await ProduceAsync(1, 2, 3);
        var (past, ahead) = (hub.Receiver(After(2)), hub.Receiver(After(5)));
        Assert.Empty(await ahead.ReceiveBatchAsync(1, TimeSpan.FromMilliseconds(10)));

        await ProduceAsync(5, 6, 4);

        Assert.Equal(["3", "5", "6", "4"], await TakeBodiesAsync(past, 4));
        Assert.Equal(["6", "4"], await TakeBodiesAsync(ahead, 2));

        EventPosition After(int ms) => EventPosition.FromEnqueuedTime(DateTimeOffset.FromUnixTimeMilliseconds(nowMs + ms));

        Task ProduceAsync(params int[] times) => Task.WhenAll(
            times.Select(ms => producer.ProduceAsync(new ProducerRecord(hub.Name, null, $"{ms}") { TimestampMs = nowMs + ms })));
    }

    [Fact]
    public async Task A_Kafka_producer_s_headers_are_binary_properties()
    {
        await using var hub = await CreateAsync(clusters.Three);
        RecordHeader[] headers = [new("trace", "old"u8.ToArray()), new("trace", "abc"u8.ToArray()), new("none", null)];
        await hub.KafkaProducer().ProduceAsync(new ProducerRecord(hub.Name, "key", "value") { Headers = headers });
        await hub.KafkaProducer().ProduceAsync(new ProducerRecord(hub.Name, new byte[] { 0xff }, (byte[]?)null));

        var events = await TakeAsync(hub.Receiver(), 2);

        Assert.Equal(("key", "value", null), (events[0].PartitionKey, events[0].EventBody.ToString(), events[0].Properties["none"]));
        Assert.Equal("abc"u8.ToArray(), events[0].Properties["trace"]);
        Assert.Equal((null, 0), (events[1].PartitionKey, events[1].EventBody.ToMemory().Length));
        Assert.Equal(new byte[] { 0xff }, events[1].Properties["x-record-key"]);
    }

    [Fact]
    public async Task Only_committed_records_are_events_also_for_the_last_event()
    {
        await using var hub = await CreateAsync(clusters.Single);
        var producer = hub.KafkaProducer(hub.Name);
        await producer.InitTransactionsAsync();
        await WriteAsync(["aborted"], producer.AbortTransactionAsync);
        await WriteAsync(["a", "b"], producer.CommitTransactionAsync);
        await WriteAsync(Numbers(20), producer.AbortTransactionAsync);
        await WriteAsync(["open"], static _ => Task.CompletedTask);
        var receiver = hub.Receiver();

        var (events, properties) = (await TakeAsync(receiver, 2), await receiver.GetPartitionPropertiesAsync());

        Assert.Equal([("a", 2L), ("b", 3L)], events.Select(static one => (one.EventBody.ToString(), one.SequenceNumber)));
        Assert.Equal(
            (3, "3", events[1].EnqueuedTime),
            (properties.LastEnqueuedSequenceNumber, properties.LastEnqueuedOffsetString, properties.LastEnqueuedTime));
        var last = receiver.ReadLastEnqueuedEventProperties();
        Assert.Equal((3, "3", events[1].EnqueuedTime), (last.SequenceNumber, last.OffsetString, last.EnqueuedTime));
        await producer.CommitTransactionAsync();
        Assert.Equal(["open"], await TakeBodiesAsync(receiver));

        async Task WriteAsync(string[] values, Func<CancellationToken, Task> end)
        {
            producer.BeginTransaction();
            await Task.WhenAll(values.Select(value => producer.ProduceAsync(new(hub.Name, null, value))));
            await end(default);
        }
    }

    [Fact]
    public async Task A_deleted_position_continues_at_the_oldest_event()
    {
        await using var hub = await CreateAsync(clusters.Single);
        var producer = hub.Producer();
        Assert.Equal((true, -1, -1), await DescribeAsync());
        for (var index = 0; index < 30; index++)
        {
            await producer.SendAsync([new(new byte[500_000])]);
        }

        // This reader's buffers end long before the log does.
        var options = new PartitionReceiverOptions { PrefetchCount = 1 };
        var slow = hub.Own(new PartitionReceiver(
            "$Default", "0", EventPosition.Earliest, hub.ConnectionString(), hub.Name, options));
        var sequences = (await TakeAsync(slow)).ConvertAll(static one => one.SequenceNumber);

        await hub.DeleteBeforeAsync(28);

        Assert.Equal(28, (await TakeAsync(hub.Receiver(EventPosition.FromSequenceNumber(3))))[0].SequenceNumber);
        while (sequences[^1] < 29)
        {
            sequences.Add((await TakeAsync(slow))[0].SequenceNumber);
        }

        Assert.InRange(sequences.Count, 3, 20);
        Assert.Equal([.. Enumerable.Range(0, sequences.Count - 2), 28, 29], sequences);
        Assert.Equal((false, 28, 29), await DescribeAsync());
        await hub.DeleteBeforeAsync(30);
        Assert.Equal((true, 29, 29), await DescribeAsync());

        async Task<(bool, long, long)> DescribeAsync()
        {
            var found = await producer.GetPartitionPropertiesAsync("0");
            return (found.IsEmpty, found.BeginningSequenceNumber, found.LastEnqueuedSequenceNumber);
        }
    }

    [Fact]
    public async Task The_consumer_client_reads_all_partitions()
    {
        await using var hub = await CreateAsync(clusters.Three, partitions: 3);
        var producer = hub.Producer();
        await Task.WhenAll(Numbers(3).Select(id => producer.SendAsync(Events(id), ToPartition(id))));
        var consumer = hub.Own(new EventHubConsumerClient("any-name", hub.ConnectionString(2), hub.Name));
        using var deadline = new CancellationTokenSource(Eventually.Deadline);

        var events = await consumer.ReadEventsAsync(deadline.Token).Take(3).ToListAsync();

        Assert.Equal(Numbers(3), events.Select(static one => one.Partition.PartitionId).Order());
        Assert.All(events, static one => Assert.Equal(one.Partition.PartitionId, one.Data.EventBody.ToString()));
    }

    [Fact]
    public async Task Deleting_the_topic_ends_its_readers()
    {
        await using var hub = await CreateAsync(clusters.Single);
        await hub.SendAsync("only");
        var receiver = hub.Receiver();
        await TakeAsync(receiver);

        (await clusters.Single.Kafka.Admin.DeleteTopicsAsync([hub.Name]))[0].ThrowIfFailed();

        await AssertFailsAsync(EventHubsException.FailureReason.ResourceNotFound, () => TakeAsync(receiver));
    }
}

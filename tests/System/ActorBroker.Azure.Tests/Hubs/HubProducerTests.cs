using System.Text;
using ActorBroker.Client;
using ActorBroker.Protocol;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Producer;
using static ActorBroker.Azure.Tests.Hubs.TestHub;
using Reason = Azure.Messaging.EventHubs.EventHubsException.FailureReason;

namespace ActorBroker.Azure.Tests.Hubs;

[Collection(nameof(AzureClusters))]
public sealed class HubProducerTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_event_is_a_record_for_Kafka_and_keeps_its_types_for_AMQP(int nodes)
    {
        await using var hub = await CreateAsync(clusters.Of(nodes));
        var typed = new EventData("typed") { MessageId = "m", CorrelationId = "c", ContentType = "text/plain" };
        object[] values = ["text", 7, 8L, 1.5, true, Guid.NewGuid(), TimeSpan.FromMinutes(1), new Uri("https://example.test/")];
        Array.ForEach(values, value => typed.Properties[value.GetType().Name] = value);
        var before = clusters.Of(nodes).Kafka.Now.AddMilliseconds(-1);

        await hub.Producer().SendAsync([typed, new("plain") { Properties = { ["only"] = "text" } }], ToKey("device"));

        var (records, events) = (await hub.RecordsAsync(), await TakeAsync(hub.Receiver(), 2));
        Assert.Equal([("device", "typed"), ("device", "plain")], records.Select(static record => (record.KeyText, record.ValueText)));
        var headers = records[0].Headers.ToDictionary(static one => one.Key, static one => Encoding.UTF8.GetString(one.Value!.Value.Span));
        Assert.Equal(("text", "7", "m"), (headers["String"], headers["Int32"], headers["amqp.message-id"]));
        Assert.Equal(typed.Properties, events[0].Properties);
        Assert.Equal(("m", "c", "text/plain"), (events[0].MessageId, events[0].CorrelationId, events[0].ContentType));
        Assert.Equal("text", events[1].Properties["only"]);
        Assert.Equal(("device", 1, "1"), (events[1].PartitionKey, events[1].SequenceNumber, events[1].OffsetString));
        Assert.InRange(events[0].EnqueuedTime, before, clusters.Of(nodes).Kafka.Now);
    }

    [Fact]
    public async Task A_key_gets_the_partition_that_the_buffered_producer_computes()
    {
        await using var hub = await CreateAsync(clusters.Three, partitions: 7);
        var keys = Enumerable.Range(1, 40).Select(static length => "kéy-0123456789-abcdefghijklmnopqrstuvwxyz"[..length]).ToList();
        var buffered = hub.Own(new EventHubBufferedProducerClient(hub.ConnectionString(1), hub.Name));
        buffered.SendEventBatchFailedAsync += static failure => Task.FromException(failure.Exception);
        var producer = hub.Producer();

        await Task.WhenAll(keys.Select(key => producer.SendAsync(Events(key), ToKey(key))));
        foreach (var key in keys)
        {
            await buffered.EnqueueEventAsync(new(key), new EnqueueEventOptions { PartitionKey = key });
        }

        await buffered.FlushAsync();

        var partitions = (await hub.RecordsAsync()).ToLookup(static record => record.KeyText, static record => record.Partition);
        Assert.All(keys, key => Assert.Equal([partitions[key].First(), partitions[key].First()], partitions[key]));
        Assert.Equal(7, partitions.SelectMany(static found => found).Distinct().Count());
    }

    [Fact]
    public async Task Batches_without_a_key_rotate_through_the_partitions_whole()
    {
        await using var hub = await CreateAsync(clusters.Three, partitions: 3);
        var producer = hub.Producer();

        await Task.WhenAll(Numbers(30).Select(batch => producer.SendAsync(Events(batch, batch))));

        var partitions = (await hub.RecordsAsync()).GroupBy(static record => record.Partition).ToList();
        Assert.Equal([20, 20, 20], partitions.Select(static partition => partition.Count()));
        Assert.All(partitions.SelectMany(static all => all.Chunk(2)), static pair => Assert.Equal(pair[0].ValueText, pair[1].ValueText));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(1)]
    [InlineData(5000)]
    public async Task A_batch_that_the_client_has_filled_fits_the_topic_s_limit(int bodyBytes)
    {
        await using var hub = await CreateAsync(clusters.Single, 1, ("max.message.bytes", "100000"));
        var (producer, random) = (hub.Producer(), new Random(1));
        using var batch = await producer.CreateBatchAsync(new CreateBatchOptions { PartitionKey = "a-partition-key" });
        for (var fits = true; fits;)
        {
            var body = new byte[bodyBytes];
            random.NextBytes(body);
            fits = batch.TryAdd(new(body) { MessageId = $"{batch.Count}", Properties = { ["number"] = batch.Count, ["flag"] = true } });
        }

        await producer.SendAsync(batch);

        Assert.InRange(batch.MaximumSizeInBytes, 95_000, 100_000);
        Assert.Equal(batch.Count, (await hub.RecordsAsync()).Count);
        await AssertFailsAsync(Reason.MessageSizeExceeded, () => producer.SendAsync([new(new byte[100_000])]));
    }

    [Fact]
    public async Task A_batch_whose_response_is_lost_is_stored_once()
    {
        await using var hub = await CreateAsync(clusters.Single);
        var producer = hub.Producer();
        var fault = clusters.Single.Kafka.Faults.LoseAnswer(ApiKey.Produce, scope: new() { Topic = hub.Name });

        await producer.SendAsync(Events("a", "b"));
        await producer.SendAsync(Events("c"));

        Assert.Equal(1, fault.Count);
        Assert.Equal(["a", "b", "c"], (await hub.RecordsAsync()).Select(static record => record.ValueText));
    }

    [Fact]
    public async Task An_event_that_the_topic_rejects_fails_only_its_own_send()
    {
        await using var hub = await CreateAsync(clusters.Single, 1, ("cleanup.policy", "compact"));
        var producer = hub.Producer();
        await producer.SendAsync(Events("first"), ToKey("first"));

        var errors = await Task.WhenAll(Enumerable.Range(0, 20).Select(index => Record.ExceptionAsync(
            () => producer.SendAsync(Events($"{index}"), ToKey(index % 2 == 0 ? $"{index}" : null)))));

        Assert.All(errors, static (error, index) => Assert.True(index % 2 == 0 ? error is null : error is InvalidOperationException));
        Assert.Equal(11, (await hub.RecordsAsync()).Count);
    }

    [Fact]
    public async Task A_missing_hub_or_partition_is_an_error_and_a_name_ignores_case()
    {
        await using var hub = await CreateAsync(clusters.Single, partitions: 2);
        await using var upper = new TestHub(clusters.Single, hub.Name.ToUpperInvariant());
        await using var missing = new TestHub(clusters.Single, AzureCluster.UniqueName());

        await upper.SendAsync("found");

        Assert.Equal(["0", "1"], await upper.Producer().GetPartitionIdsAsync());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => hub.Producer().SendAsync(Events("x"), ToPartition("2")));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => hub.Producer().GetPartitionPropertiesAsync("-1"));
        await AssertFailsAsync(Reason.ResourceNotFound, () => missing.SendAsync("x"));
        await AssertFailsAsync(Reason.ResourceNotFound, () => missing.Producer().GetEventHubPropertiesAsync());
        await AssertFailsAsync(Reason.ResourceNotFound, () => TakeAsync(missing.Receiver()));
    }

    [Fact]
    public async Task Sending_reading_and_describing_need_the_topic_s_ACLs()
    {
        await using var hub = await CreateAsync(clusters.Secured);
        var producer = hub.Producer(key: AzureCluster.Alice);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => producer.GetEventHubPropertiesAsync());
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => producer.SendAsync(Events("denied")));

        await clusters.Secured.Amqp.AllowAsync(AzureCluster.Alice, hub.Name, AclOperation.Write);
        await producer.SendAsync(Events("allowed"));
        Assert.Equal(0, (await producer.GetPartitionPropertiesAsync("0")).LastEnqueuedSequenceNumber);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => TakeAsync(hub.Receiver(key: AzureCluster.Alice)));

        await clusters.Secured.Amqp.AllowAsync(AzureCluster.Alice, hub.Name, AclOperation.Read);
        Assert.Equal(["allowed"], await TakeBodiesAsync(hub.Receiver(key: AzureCluster.Alice)));
    }
}

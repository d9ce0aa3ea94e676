using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Mqtt.Tests.Bridge;

/// <summary>What the settings and the life cycle of a Kafka topic mean for MQTT clients.</summary>
public sealed class KafkaTopicTests : RawTest
{
    [Fact]
    public async Task Topics_are_created_for_the_first_client_and_not_before()
    {
        await StartAsync();
        (await DialAsync()).Dispose();
        await Cluster.SyncAsync();
        Assert.Empty(await MqttTopicsAsync());

        await ConnectAsync();

        Assert.Equal(["_actorbroker-mqtt-retained", "_actorbroker-mqtt-sessions", "mqtt"], await MqttTopicsAsync());

        async Task<IEnumerable<string>> MqttTopicsAsync() => (await Kafka.Admin.ListTopicsAsync(includeInternal: true))
            .Select(static topic => topic.Name).Where(static name => name.Contains("mqtt", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Added_partitions_reach_live_and_offline_subscribers_from_their_first_record()
    {
        await StartAsync();
        var (live, login) = (await SubscriberAsync(Topic), await OfflineSubscriberAsync(Topic));

        (await Kafka.Admin.CreatePartitionsAsync([new NewPartitions("mqtt", 3)]))[0].ThrowIfFailed();
        await Cluster.SyncAsync();
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        await Task.WhenAll(
            Enumerable.Range(0, 3).Select(index => producer.ProduceAsync(new("mqtt", Topic, $"{index}") { Partition = index })));
        await PublishAsync(new Message(Topic, "3"));

        Assert.Equal(["0", "1", "2", "3"], (await live.ReceiveAsync(4)).Select(static one => one.Payload).Order());
        Assert.Equal(["0", "1", "2", "3"], (await (await ConnectAsync(login)).ReceiveAsync(4)).Select(static one => one.Payload).Order());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Subscriptions_and_retained_messages_outlive_a_deleted_topic()
    {
        await StartAsync();
        var (live, login) = (await SubscriberAsync(Topic), await OfflineSubscriberAsync(Topic));
        await OfflineAsync(1);
        await PublishAsync([.. Numbered(3), new("kept", "retained", Retain: true)]);
        await live.ReceiveAsync(3);

        (await Kafka.Admin.DeleteTopicsAsync(["mqtt"]))[0].ThrowIfFailed();

        // The service may have created the topic again already.
        await Kafka.Admin.CreateTopicsAsync([new NewTopic("mqtt", 1, 1)]);
        await Cluster.SyncAsync();
        await PublishAsync(new Message(Topic, "new"));

        Assert.Equal("new", (await live.ReceiveAsync()).Payload);
        Assert.EndsWith("new", await (await ConnectAsync(login)).DrainTextAsync());
        Assert.Equal("retained", await (await SubscriberAsync("kept")).DrainTextAsync());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_message_that_is_too_large_for_its_topic_fails_alone(int qos)
    {
        await StartAsync(1, static options => options.Topic("mqtt", 1, 1, ("max.message.bytes", "1000")));
        var client = await ConnectAsync(Login.Persistent());
        var payloads = Enumerable.Range(0, 20).Select(static index => $"{index}".PadRight(index % 7 == 3 ? 2000 : 300)).ToList();

        await client.SendAsync(payloads.Select((payload, index) => new Message(Topic, payload, qos).Encode(5, index + 1)));

        foreach (var (index, payload) in payloads.Index())
        {
            var response = await client.ExpectAsync(qos == 1 ? Kind.PubAck : Kind.PubRec);
            Assert.Equal(index + 1, response.Id);

            // These are the codes that PUBACK and PUBREC may have.
            Assert.True(payload.Length > 1000 ? response.Code is 0x80 or 0x83 or 0x97 or 0x99 : response.Code == 0, $"{response}");
        }

        Assert.Equal(
            payloads.Where(static one => one.Length < 1000), (await Kafka.RecordsAsync("mqtt")).Select(static one => one.ValueText));
        await Cluster.ExpectDroppedAsync("rejected", 3);
    }

    [Fact]
    public async Task Schema_validation_rejects_a_payload_in_both_versions()
    {
        await StartAsync(1, static options =>
            options.Topic("checked", 1, 1, ("confluent.value.schema.validation", "true")).Config("mqtt.rules", "checked/#=checked")
                .Http = true);
        var (client, old) = (await ConnectAsync(), await ConnectAsync(new(4)));

        Assert.Equal(0x99, await client.TryPublishAsync(new("checked/a", "not framed")));
        await old.SendAsync(new Message("checked/a", "not framed").Encode(4));

        await old.ExpectClosedAsync();
        await client.PublishAsync("unchecked", "m");
        Assert.Empty(await Kafka.RecordsAsync("checked"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Waiting_messages_outlive_the_deletion_of_their_records()
    {
        await StartAsync("cache-size=1024");
        var login = await OfflineSubscriberAsync(Topic);
        await OfflineAsync(1);
        var messages = Array.ConvertAll(Numbered(10), static message => message with { Payload = message.Payload.PadRight(2000) });
        await PublishAsync(messages);

        (await Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("mqtt", 0)] = 6 }))[0].ThrowIfFailed();

        var received = await (await ConnectAsync(login)).DrainAsync();
        Assert.Equal(messages.Select(static one => one.Payload), received.Select(static one => one.Payload));
        Assert.Equal(0, Cluster.Metric("dropped", "retention"));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_session_gets_the_records_that_refill_a_truncated_log()
    {
        await StartAsync(1, static options => options.Topic("mqtt"));
        var login = await OfflineSubscriberAsync(Topic);
        await ProduceAsync("a", "b", "c", "d");
        await (await ConnectAsync(login)).ReceiveAsync(4);

        await Kafka.Nodes[0].KillAsync();
        Assert.True(Kafka.Nodes[0].LoseUnsyncedTail("mqtt") > 0);
        await Kafka.Nodes[0].StartAsync();
        await ProduceAsync("u", "v", "w", "x", "y", "z");

        var client = await ConnectAsync(login);
        var received = "";
        while (!received.EndsWith('z'))
        {
            received += (await client.ReceiveAsync()).Payload;
        }

        Assert.EndsWith("uvwxyz", received);

        async Task ProduceAsync(params string[] values)
        {
            await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
            await Task.WhenAll(values.Select(value => producer.ProduceAsync(new("mqtt", Topic, value))));
        }
    }
}

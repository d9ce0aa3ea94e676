using System.Text;
using ActorBroker.Client;
using ActorBroker.Records;
using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Bridge;

/// <summary>Messages as records, and records as messages.</summary>
public sealed class KafkaRecordTests : RawTest
{
    [Fact]
    public async Task An_acknowledged_message_is_a_record_whose_key_is_its_topic()
    {
        await StartAsync();
        var client = await ConnectAsync(new() { Id = "sensor" });

        await client.PublishAsync(new("home/kitchen", "21.5", 1, Retain: true)
        {
            Properties = [Prop.User.Of("unit", "C"), Prop.ContentType.Of("text/plain"), Prop.User.Of("mqtt.qos", "0")],
        });

        var record = Assert.Single(await Kafka.RecordsAsync("mqtt"));
        Assert.Equal(("home/kitchen", "21.5"), (record.KeyText, record.ValueText));
        Assert.Equal(
            ["mqtt.qos=1", "mqtt.client-id=sensor", "mqtt.retain=true", "unit=C", "mqtt.content-type=text/plain", "mqtt.user.mqtt.qos=0"],
            record.Headers.Select(static header => $"{header.Key}={Encoding.UTF8.GetString(header.Value!.Value.Span)}"));
        Assert.InRange(Kafka.Now.ToUnixTimeMilliseconds() - record.TimestampMs, 0, 600_000);
    }

    [Fact]
    public async Task A_topic_has_the_partition_that_a_Kafka_producer_chooses_for_the_key()
    {
        await StartAsync("partitions=7");
        var topics = Enumerable.Range(0, 30).Select(static index => $"d\u00e9vice/{new string('x', index)}").ToList();
        var subscriber = await SubscriberAsync("#");
        await using var producer = new KafkaProducer(
            new() { BootstrapServers = Kafka.BootstrapServers, Partitioner = Partitioner.Murmur2 });

        await PublishAsync([.. topics.Select(static topic => new Message(topic))]);
        await Task.WhenAll(topics.Select(topic => producer.ProduceAsync(new("mqtt", topic, ""))));

        var places = (await Kafka.RecordsAsync("mqtt")).Select(static record => (record.KeyText, record.Partition)).Distinct().ToList();
        Assert.Equal((30, true), (places.Count, places.DistinctBy(static one => one.Partition).Count() > 3));
        Assert.All((await subscriber.ReceiveAsync(60)).CountBy(static one => one.Topic), static same => Assert.Equal(2, same.Value));
    }

    [Fact]
    public async Task A_record_reaches_devices_at_QoS_1_unless_its_headers_specify_otherwise()
    {
        await StartAsync();
        var client = await SubscriberAsync("#", 2);

        await ProduceAsync(
            new("mqtt", "plain", "1"), new("mqtt", "tombstone", null),
            new("mqtt", "low", "2") { Headers = [Header("mqtt.qos", "0")] },
            new("mqtt", "kept", "3")
            {
                Headers =
                    [Header("mqtt.qos", "2"), Header("mqtt.retain", "true"), Header("trace", "t"), new("binary", new byte[] { 0xFF })],
            });

        var messages = await client.DrainAsync();
        Assert.Equal(
            [("plain", "1", 1), ("tombstone", "", 1), ("low", "2", 0), ("kept", "3", 2)], messages.Select(
                static one => (one.Topic, one.Payload, one.Qos)));
        Assert.Equal(["trace=t"], messages[^1].UserProperties);
        Assert.Equal(("3", 1), (await (await SubscriberAsync("#")).DrainTextAsync(), Cluster.Metric("headers.omitted")));
    }

    [Fact]
    public async Task A_record_whose_key_is_not_a_topic_name_is_skipped_and_counted()
    {
        await StartAsync();
        var client = await SubscriberAsync("#");
        byte[]?[] keys = [null, [], Utf8("a/+"), Utf8("#"), Utf8("a\0"), [0xC3], Utf8(new('x', 65_536))];

        await ProduceAsync([.. keys.Select(static key => new ProducerRecord("mqtt", key, Utf8("invalid"))), new("mqtt", "a", "valid")]);

        Assert.Equal("valid", await client.DrainTextAsync());
        await Cluster.ExpectDroppedAsync("invalid_key", keys.Length);
    }

    [Fact]
    public async Task A_record_beyond_the_retained_limit_is_delivered_and_counted()
    {
        await StartAsync("max-retained-messages=1");
        var client = await SubscriberAsync("#");
        RecordHeader[] retain = [Header("mqtt.retain", "true")];

        await ProduceAsync(new("mqtt", "a", "a") { Headers = retain }, new("mqtt", "b", "b") { Headers = retain });

        Assert.Equal(("a b", "a"), (await client.DrainTextAsync(), await (await SubscriberAsync("#")).DrainTextAsync()));
        await Cluster.ExpectDroppedAsync("retained_full", 1);
    }

    [Fact]
    public async Task Only_committed_records_reach_live_offline_and_new_subscribers()
    {
        await StartAsync();
        var (live, login) = (await SubscriberAsync("+"), await OfflineSubscriberAsync("+"));
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, TransactionalId = "tx" });
        await producer.InitTransactionsAsync();

        foreach (var outcome in new[] { "aborted", "committed" })
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new("mqtt", outcome, outcome) { Headers = [Header("mqtt.retain", "true")] });
            await (outcome == "aborted" ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
        }

        Assert.Equal("committed", (await live.ReceiveAsync()).Payload);
        Assert.Equal("committed", await (await ConnectAsync(login)).DrainTextAsync());
        Assert.Equal("committed", await (await SubscriberAsync("+")).DrainTextAsync());
    }

    [Fact]
    public async Task An_open_transaction_blocks_neither_connections_nor_acknowledgements()
    {
        await StartAsync();
        await ConnectAsync();
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, TransactionalId = "tx" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new("mqtt", "t", "aborted"));

        var client = await SubscriberAsync("t", 2, Login.Persistent());
        await client.PublishAsync("t", "m", 2);
        await producer.AbortTransactionAsync();

        Assert.Equal("m", await client.DrainTextAsync());
    }

    [Fact]
    public async Task Compressed_batches_reach_live_and_offline_subscribers()
    {
        await StartAsync("cache-size=1024");
        var (live, login) = (await SubscriberAsync("wanted"), await OfflineSubscriberAsync("wanted"));
        List<string> expected = [];

        foreach (var codec in Enum.GetValues<CompressionCodec>())
        {
            await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, Compression = codec });
            for (var index = 0; index < 20; index++)
            {
                expected.Add($"{codec}{index}");
                await producer.EnqueueAsync(new("mqtt", "wanted", expected[^1]));
                await producer.EnqueueAsync(new("mqtt", "other", "other"));
            }

            await producer.FlushAsync();
        }

        Assert.Equal(string.Join(' ', expected), await live.DrainTextAsync());
        Assert.Equal(string.Join(' ', expected), await (await ConnectAsync(login)).DrainTextAsync());
    }

    [Fact]
    public async Task The_first_matching_rule_chooses_the_Kafka_topic_and_all_topics_reach_subscribers()
    {
        await StartAsync("topic=devices", "rules=s/+/temperature=temperatures,s/#=sensors");
        var client = await SubscriberAsync("#");

        await PublishAsync(new("s/1/temperature", "a"), new("s/1/humidity", "b"), new("other", "c"));
        await ProduceAsync(new ProducerRecord("sensors", "any/key", "d"));

        Assert.Equal(["a", "b", "c", "d"], (await client.ReceiveAsync(4)).Select(static one => one.Payload).Order());
        foreach (var (topic, values) in new[] { ("temperatures", "a"), ("sensors", "bd"), ("devices", "c") })
        {
            Assert.Equal(values, string.Concat((await Kafka.RecordsAsync(topic)).Select(static record => record.ValueText)));
        }
    }

    private static RecordHeader Header(string name, string value) => new(name, Utf8(value));

    private async Task ProduceAsync(params ProducerRecord[] records)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        foreach (var record in records)
        {
            await producer.ProduceAsync(record);
        }
    }
}

using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Mqtt.Tests.Bridge;

/// <summary>A session gets what has matched, in order, whatever happens to its subscriptions and to the Kafka topics.</summary>
public sealed class OwnershipTests : RawTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_lowered_or_removed_subscription_keeps_its_waiting_messages(bool unsubscribes)
    {
        await StartAsync();
        var login = await OfflineSubscriberAsync(Topic);
        await (await ConnectAsync()).PublishAllAsync(Numbered(700));
        var client = await ConnectAsync(login);
        await (unsubscribes ? client.UnsubscribeAsync(Topic) : client.SubscribeAsync(Topic, 0, Prop.SubscriptionId.Of(4)));
        await client.DisconnectAsync();
        await PublishAsync(new Message(Topic, "too late"));

        var received = await (await ConnectAsync(login)).DrainAsync();

        Assert.Equal(Numbered(700).Select(static one => one.Payload), received.Select(static one => one.Payload));
        Assert.All(received, static one => Assert.Equal((1, 0), (one.Qos, one.SubscriptionIds.Length)));
    }

    [Fact]
    public async Task A_repeated_subscription_gets_its_retained_message_after_the_older_ones()
    {
        await StartAsync("max-in-flight=1");
        var login = await OfflineSubscriberAsync(Topic);
        await PublishAsync([.. Numbered(3), new(Topic, "latest", 0, Retain: true)]);

        Assert.Equal("0 1 2 latest", await (await SubscriberAsync(Topic, 1, login)).DrainTextAsync());
    }

    [Theory]
    [InlineData("retention.bytes", "1")]
    [InlineData("cleanup.policy", "compact")]
    [Trait("Category", "Slow")]
    public async Task Waiting_messages_outlive_the_cleanup_of_a_mapped_topic_and_a_restart(string setting, string value)
    {
        await StartAsync(1, options => options.Topic("site", 1, 1, (setting, value), ("segment.bytes", "1048576"))
            .Config("mqtt.rules", "#=site").Config("log.retention.check.interval.ms", "100").Config("log.cleaner.backoff.ms", "100"));
        var login = await OfflineSubscriberAsync(Topic, 2);
        await PublishAsync([.. Numbered(3, qos: 2), .. Enumerable.Repeat(new Message("video", new('v', 300_000), 0), 12)]);

        // A read returns nothing if retention deletes its range meanwhile.
        await Eventually.Holds(async () => await Kafka.RecordsAsync("site") is [{ Offset: >= 2 }, ..]);

        await Kafka.Nodes[0].KillAsync();
        await Kafka.Nodes[0].StartAsync();

        Assert.Equal("0 1 2", await (await ConnectAsync(login)).DrainTextAsync());
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Copied_messages_outlive_their_topic_until_they_are_delivered()
    {
        await StartAsync();
        var login = await OfflineSubscriberAsync(Topic);
        await (await ConnectAsync()).PublishAllAsync(Numbered(1));
        await Eventually.Holds(() => Cluster.Metric("copied.bytes") > 0);

        (await Kafka.Admin.DeleteTopicsAsync(["mqtt"]))[0].ThrowIfFailed();
        await Kafka.Nodes[0].KillAsync();
        await Kafka.Nodes[0].StartAsync();

        Assert.Equal("0", await (await ConnectAsync(login)).DrainTextAsync());
        await Eventually.Holds(async () => await Kafka.RecordsAsync("_actorbroker-mqtt-sessions-waiting") is [.., { Value: null }]);
    }

    [Theory]
    [InlineData("partitions=7")]
    [InlineData("rules=edge/1=first,edge/2=second")]
    public async Task A_publishers_order_holds_across_its_topics(string setting)
    {
        await StartAsync(setting);
        var (live, login) = (await SubscriberAsync("edge/#"), await OfflineSubscriberAsync("edge/#"));
        var messages = Enumerable.Range(0, 200).Select(static index => new Message($"edge/{index % 11}", $"{index}")).ToList();

        using (var publisher = await ConnectAsync(new() { Will = new("edge/death", "will") }))
        {
            await publisher.PublishAllAsync(messages);
        }

        var expected = messages.Select(static one => one.Payload).Append("will");
        Assert.Equal(expected, (await live.ReceiveAsync(201)).Select(static one => one.Payload));
        var waiting = await (await ConnectAsync(login)).ReceiveAsync(201);
        Assert.Equal(expected, waiting.Select(static one => one.Payload));
        Assert.Empty(waiting.SelectMany(static one => one.UserProperties));
    }

    [Fact]
    public async Task A_record_from_the_future_does_not_reorder_a_publisher()
    {
        await StartAsync("rules=edge/0=even");
        var login = await OfflineSubscriberAsync("edge/#");
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        var futureMs = DateTimeOffset.UtcNow.AddMinutes(10).ToUnixTimeMilliseconds();
        await producer.ProduceAsync(new("even", "edge/0", "future") { TimestampMs = futureMs });
        await PublishAsync([.. Enumerable.Range(0, 4).Select(static index => new Message($"edge/{index % 2}", $"{index}"))]);

        var received = await (await ConnectAsync(login)).ReceiveAsync(5);
        Assert.Equal(["future", "0", "1", "2", "3"], received.Select(static one => one.Payload));
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public async Task Only_a_publisher_that_changes_partitions_needs_the_order_header(string keepsOrder, int headers)
    {
        await StartAsync("rules=b=second", $"publisher-order={keepsOrder}");
        await PublishAsync(new("a"), new("b"), new("a"));

        var records = await Kafka.RecordsAsync("mqtt");
        Assert.Equal([0, headers], records.Select(static record => record.Headers.Count(static header => header.Key == "mqtt.order")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Messages_in_added_partitions_follow_the_older_ones()
    {
        await StartAsync();
        var login = await OfflineSubscriberAsync("pump/+");
        var messages = Enumerable.Range(0, 1030).Select(static index => new Message($"pump/{index % 30}", $"{index}")).ToList();
        await (await ConnectAsync()).PublishAllAsync(messages[..1000]);
        var witness = await SubscriberAsync("pump/imported");
        (await Kafka.Admin.CreatePartitionsAsync([new NewPartitions("mqtt", 8)]))[0].ThrowIfFailed();
        await Cluster.SyncAsync();
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });
        await producer.ProduceAsync(new("mqtt", "pump/imported", "old timestamp") { Partition = 7, TimestampMs = 1 });
        await witness.ReceiveAsync();

        await (await ConnectAsync()).PublishAllAsync(messages[1000..]);

        messages.Insert(1000, new("pump/imported", "old timestamp"));
        var received = await (await ConnectAsync(login)).ReceiveAsync(messages.Count);
        Assert.Equal(messages.Select(static one => one.Payload), received.Select(static one => one.Payload));
    }
}

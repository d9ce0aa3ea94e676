using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class DeliveryTests(MqttClusters clusters) : RawTest(clusters.Single)
{
    [Theory]
    [InlineData(4, 5)]
    [InlineData(5, 4)]
    public async Task The_QoS_is_the_lower_of_the_message_and_the_subscription(int publisherVersion, int subscriberVersion)
    {
        var subscribers = await Task.WhenAll(Enumerable.Range(0, 3).Select(qos => SubscriberAsync(Topic, qos, new(subscriberVersion))));
        var publisher = await ConnectAsync(new(publisherVersion));

        for (var qos = 0; qos <= 2; qos++)
        {
            await publisher.PublishAsync(Topic, $"{qos}", qos);
        }

        foreach (var (granted, subscriber) in subscribers.Index())
        {
            Assert.Equal(
                [("0", 0, false), ("1", Math.Min(1, granted), false), ("2", granted, false)],
                (await subscriber.DrainAsync()).Select(static one => (one.Payload, one.Qos, one.IsDuplicate)));
        }
    }

    [Theory]
    [InlineData("/a/#", "/a /a/ /a/b /a/b/c /a//c")]
    [InlineData("/a/+", "/a/ /a/b")]
    [InlineData("/+", "/ /a /A /ab /$a /\u00e9 /e\u0301 /\uFEFFa")]
    [InlineData("/+/+/c", "/a/b/c /a//c")]
    [InlineData("/+/#", "/ /a /A /ab /a/ /a/b /a/b/c /a//c /$a /\u00e9 /e\u0301 /\uFEFFa")]
    [InlineData("/a", "/a")]
    [InlineData("/\u00e9", "/\u00e9")]
    [InlineData("/\uFEFFa", "/\uFEFFa")]
    public async Task A_filter_matches_new_and_retained_messages_by_level(string filter, string expected)
    {
        var live = await SubscriberAsync(Topic + filter);
        var topics = "/ /a /A /ab /a/ /a/b /a/b/c /a//c /$a /\u00e9 /e\u0301 /\uFEFFa".Split(' ');

        await PublishAsync([.. topics.Select(topic => new Message(Topic + topic, topic, Retain: true))]);

        Assert.Equal(expected, await live.DrainTextAsync());
        var retained = await (await SubscriberAsync(Topic + filter)).DrainAsync();
        Assert.Equal(
            expected.Split(' ').Order(StringComparer.Ordinal), retained.Select(static one => one.Payload).Order(StringComparer.Ordinal));
        Assert.All(retained, one => Assert.Equal(Topic + one.Payload, one.Topic));
    }

    [Fact]
    public async Task A_leading_wildcard_does_not_match_a_dollar_topic()
    {
        var (all, plus) = (await SubscriberAsync("#", 1 | RetainedNever), await SubscriberAsync($"+/{Topic}"));
        var exact = await SubscriberAsync($"$app/{Topic}/#");

        await PublishAsync(new($"$app/{Topic}", "dollar", Retain: true), new($"/{Topic}", "plain", Retain: true));

        Assert.Equal(["plain"], (await all.DrainAsync()).Where(one => one.Topic.EndsWith(Topic, StringComparison.Ordinal))
            .Select(static one => one.Payload));
        Assert.Equal(("plain", "dollar"), (await plus.DrainTextAsync(), await exact.DrainTextAsync()));
        Assert.Equal("plain", await (await SubscriberAsync($"+/{Topic}")).DrainTextAsync());
    }

    [Fact]
    public async Task A_topic_may_have_65535_bytes()
    {
        var topic = Topic.PadRight(ushort.MaxValue, 'x');
        var login = await OfflineSubscriberAsync(topic);

        await PublishAsync(new Message(topic));

        Assert.Equal(topic, (await (await ConnectAsync(login)).ReceiveAsync()).Topic);
    }

    [Fact]
    public async Task Overlapping_subscriptions_get_one_copy_at_the_highest_QoS_with_all_identifiers()
    {
        var client = await SubscriberAsync($"{Topic}/a", 1);
        await client.SubscribeAsync($"{Topic}/#", 0, Prop.SubscriptionId.Of(268_435_455));
        await client.SubscribeAsync($"{Topic}/+", 2, Prop.SubscriptionId.Of(7));

        await PublishAsync(new Message($"{Topic}/a", Qos: 2));

        var message = Assert.Single(await client.DrainAsync());
        Assert.Equal(2, message.Qos);
        Assert.Equal([7, 268_435_455], message.SubscriptionIds);
    }

    [Fact]
    public async Task A_repeated_subscription_replaces_the_options_and_the_identifier()
    {
        var client = await ConnectAsync();
        await client.SubscribeAsync(Topic, 2 | NoLocal, Prop.SubscriptionId.Of(7));

        await client.SubscribeAsync(Topic, 1);
        await client.PublishAsync(Topic, "m", 2);

        Assert.True(Assert.Single(await client.DrainAsync()) is { Qos: 1, SubscriptionIds: [] });
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task UNSUBSCRIBE_removes_only_the_identical_filter(int version)
    {
        var client = await SubscriberAsync($"{Topic}/a", 1, new(version));
        await client.SubscribeAsync($"{Topic}/b");

        var codes = await client.UnsubscribeAsync($"{Topic}/+", $"{Topic}/a");
        await PublishAsync(new($"{Topic}/a", "a"), new($"{Topic}/b", "b"));

        Assert.Equal(version == 5 ? [0x11, 0] : [], codes);
        Assert.Equal("b", await client.DrainTextAsync());
    }

    [Fact]
    public async Task A_started_delivery_is_completed_after_UNSUBSCRIBE()
    {
        var client = await SubscriberAsync(Topic, 2);
        await PublishAsync(new Message(Topic, Qos: 2));
        var message = await client.ExpectAsync(Kind.Publish);

        await client.UnsubscribeAsync(Topic);

        Assert.Equal(0, (await client.CallAsync(Ack(Kind.PubRec, message.Id), Kind.PubRel)).Code);
    }

    [Theory]
    [InlineData(4, false)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public async Task A_QoS_2_id_is_stored_once_until_PUBREL_and_is_then_free(int version, bool isPersistent)
    {
        var subscriber = await SubscriberAsync(Topic, 2);
        var client = await ConnectAsync(isPersistent ? Login.Persistent(version) : new(version));
        var first = new Message(Topic, "first", 2);

        await client.SendAsync(first.Encode(version, 7), first.Encode(version, 7, isDuplicate: true));
        ServerPacket[] responses =
        [
            await client.ExpectAsync(Kind.PubRec), await client.ExpectAsync(Kind.PubRec),
            await client.CallAsync(first.Encode(version, 7), Kind.PubRec), await client.CallAsync(Ack(Kind.PubRel, 7), Kind.PubComp),
            await client.CallAsync(new Message(Topic, "second", 2).Encode(version, 7, isDuplicate: true), Kind.PubRec),
        ];

        Assert.All(responses, static response => Assert.Equal((7, 0), (response.Id, response.Code)));
        Assert.Equal(
            [("first", false), ("second", false)], (await subscriber.DrainAsync()).Select(static one => (one.Payload, one.IsDuplicate)));
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Every_PUBREL_gets_PUBCOMP(int version)
    {
        var response = await (await ConnectAsync(new(version))).CallAsync(Ack(Kind.PubRel, 9), Kind.PubComp);

        Assert.Equal((9, version == 5 ? 0x92 : 0), (response.Id, response.Code));
    }

    [Fact]
    public async Task A_QoS_1_id_is_a_new_message_after_PUBACK()
    {
        var (subscriber, client) = (await SubscriberAsync(Topic), await ConnectAsync());

        await client.CallAsync(new Message(Topic, "m").Encode(5, 3), Kind.PubAck);
        await client.CallAsync(new Message(Topic, "m").Encode(5, 3, isDuplicate: true), Kind.PubAck);

        Assert.Equal("m m", await subscriber.DrainTextAsync());
    }

    [Fact]
    public async Task Messages_of_mixed_QoS_keep_their_order()
    {
        var (subscriber, publisher) = (await SubscriberAsync(Topic, 2, Login.Persistent()), await ConnectAsync(Login.Persistent()));
        var messages = Numbered(90).Select(static (message, index) => message with { Qos = index % 3 }).ToList();

        await publisher.SendAsync(messages.Select(static (message, index) => message.Encode(5, index + 1)));

        Assert.Equal(
            messages.Select(static one => (one.Payload, one.Qos)), (await subscriber.ReceiveAsync(90))
                .Select(static one => (one.Payload, one.Qos)));
    }
}

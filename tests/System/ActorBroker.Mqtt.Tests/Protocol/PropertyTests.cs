using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class PropertyTests(MqttClusters clusters) : RawTest(clusters.Single)
{
    private static readonly byte[][] Forwarded =
    [
        Prop.User.Of("b", "1"), Prop.PayloadFormat.Of(1), Prop.User.Of("a", "\u00e9"), Prop.ContentType.Of("text/plain"),
        Prop.ResponseTopic.Of("reply/to"), Prop.User.Of("b", "1"), Prop.CorrelationData.Of("\0id"), Prop.User.Of("", ""),
        Prop.User.Of("mqtt.retain", "true"), Prop.User.Of("mqtt.user.mqtt.qos", "0"), Prop.MessageExpiry.Of(10_000),
    ];

    [Theory]
    [InlineData("live")]
    [InlineData("queued")]
    [InlineData("retained")]
    [InlineData("shared")]
    [InlineData("will")]
    public async Task Properties_reach_the_subscriber_unchanged(string path)
    {
        var login = Login.Persistent();
        var client = await SubscriberAsync(path switch { "retained" => "none", "shared" => $"$share/g/{Topic}", _ => Topic }, 1, login);
        var sent = new Message(Topic, "m", Retain: path == "retained") { Properties = Forwarded };
        await (path == "queued" ? client.DisconnectAsync() : Task.CompletedTask);

        await (path == "will" ? (await ConnectAsync(new() { Will = sent })).DisconnectAsync(0x04) : PublishAsync(sent));
        client = path switch { "queued" => await ConnectAsync(login), "retained" => await SubscriberAsync(Topic), _ => client };

        var message = await client.ReceiveAsync();
        Assert.Equal(["b=1", "a=\u00e9", "b=1", "=", "mqtt.retain=true", "mqtt.user.mqtt.qos=0"], message.UserProperties);
        Assert.Equal(
            (1, "text/plain", "reply/to", "\0id"),
            (message.Number(Prop.PayloadFormat), message.Text(
                Prop.ContentType), message.Text(Prop.ResponseTopic), message.Text(Prop.CorrelationData)));
        Assert.InRange(message.Number(Prop.MessageExpiry)!.Value, 9_000, 10_000);
    }

    [Fact]
    public async Task A_3_1_1_subscriber_gets_the_payload_without_properties()
    {
        var client = await SubscriberAsync(Topic, 1, new(4));

        await PublishAsync(new Message(Topic, "m") { Properties = Forwarded });

        Assert.Equal("m", await client.DrainTextAsync());
    }

    [Fact]
    public async Task A_message_without_properties_gains_none()
    {
        var client = await SubscriberAsync(Topic);

        await PublishAsync(new Message(Topic));

        Assert.Equal(2 + 2 + Topic.Length + 2 + 1, (await client.ReceiveAsync()).Size);
    }

    [Fact]
    public async Task No_Local_compares_client_ids_and_not_connections()
    {
        var login = Login.Persistent() with { Will = new(Topic, "will") };
        var (witness, client) = (await SubscriberAsync(Topic), await SubscriberAsync(Topic, 1 | NoLocal, login));
        await client.PublishAsync(Topic, "own");

        client.Dispose();
        await witness.ReceiveAsync(2);
        await PublishAsync(new Message(Topic, "other"));

        Assert.Equal("other", await (await ConnectAsync(login with { Will = null })).DrainTextAsync());
    }

    [Fact]
    public async Task A_client_alias_can_be_replaced_and_belongs_to_one_connection()
    {
        var login = Login.Persistent();
        var (subscriber, client) = (await SubscriberAsync($"{Topic}/+"), await ConnectAsync(login));
        var alias = new Message("") { Properties = [Prop.TopicAlias.Of(client.ConnAck.Number(Prop.TopicAliasMaximum)!.Value)] };

        foreach (var topic in new[] { $"{Topic}/a", "", $"{Topic}/b", "" })
        {
            await client.PublishAsync(alias with { Topic = topic });
        }

        client = await ConnectAsync(login);
        await client.SendAsync(alias.Encode(5));

        await client.ExpectClosedAsync(0x82);
        var messages = await subscriber.DrainAsync();
        Assert.Equal([$"{Topic}/a", $"{Topic}/a", $"{Topic}/b", $"{Topic}/b"], messages.Select(static one => one.Topic));
        Assert.All(messages, static one => Assert.Null(one.Number(Prop.TopicAlias)));
    }

    [Fact]
    public async Task The_server_assigns_aliases_within_the_limit_and_resends_without_them()
    {
        var login = Login.Persistent();
        var client = await SubscriberAsync($"{Topic}/+", 1, login with { Properties = [Prop.TopicAliasMaximum.Of(2)] });
        var topics = "a a b c b c a".Split(' ').Select(level => $"{Topic}/{level}").ToList();
        Dictionary<long, string> aliases = [];
        var shortened = 0;

        await PublishAsync([.. topics.Select(static topic => new Message(topic))]);

        foreach (var topic in topics)
        {
            var message = await client.ExpectAsync(Kind.Publish);
            var alias = message.Number(Prop.TopicAlias);
            Assert.True(alias is null or 1 or 2);
            Assert.Equal(topic, message.Topic is "" ? aliases[alias!.Value] : aliases[alias ?? 0] = message.Topic);
            shortened += message.Topic is "" ? 1 : 0;
        }

        Assert.NotEqual(0, shortened);
        Assert.Equal(topics, (await (await ConnectAsync(login)).ReceiveAsync(topics.Count)).Select(static one => one.Topic));
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    public async Task A_delivery_holds_its_slot_until_PUBACK_or_PUBCOMP(int qos, bool isPersistent)
    {
        var client = await SubscriberAsync(
            Topic, qos, (isPersistent ? Login.Persistent() : new()) with { Properties = [Prop.ReceiveMaximum.Of(2)] });
        await PublishAsync(Numbered(4, qos));
        var first = await client.ExpectAsync(Kind.Publish);
        await client.ExpectAsync(Kind.Publish);

        if (qos == 2)
        {
            await client.SendAsync(Ack(Kind.PubRec, first.Id));
            await client.ExpectAsync(Kind.PubRel);
        }

        await ExpectNoDeliveryAsync(client);
        await client.SendAsync(Ack(qos == 1 ? Kind.PubAck : Kind.PubComp, first.Id));
        Assert.Equal("2", (await client.ExpectAsync(Kind.Publish)).Payload);
        await ExpectNoDeliveryAsync(client);
    }

    [Fact]
    public async Task Resent_messages_respect_the_new_connections_limits()
    {
        var login = Login.Persistent();
        var client = await SubscriberAsync(Topic, 1, login);
        await PublishAsync(new(Topic, "a"), new(Topic, new string('x', 200)), new(Topic, "b"));
        for (var index = 0; index < 3; index++)
        {
            await client.ExpectAsync(Kind.Publish);
        }

        client = await ConnectAsync(login with { Properties = [Prop.ReceiveMaximum.Of(1), Prop.MaximumPacketSize.Of(100)] });

        var first = await client.ExpectAsync(Kind.Publish);
        await ExpectNoDeliveryAsync(client);
        await client.AcknowledgeAsync(first);
        Assert.Equal(("a", "b"), (first.Payload, await client.DrainTextAsync()));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_message_that_is_too_large_or_is_rejected_counts_as_delivered(int qos)
    {
        const int limit = 100;
        var login = Login.Persistent();
        var client = await SubscriberAsync(
            Topic, qos, login with { Properties = [Prop.ReceiveMaximum.Of(1), Prop.MaximumPacketSize.Of(limit)] });
        var fitting = new string('x', limit - new Message(Topic).Encode(5).Length);

        await PublishAsync(new(Topic, fitting + "x", qos), new(Topic, fitting, qos), new(Topic, "last", qos));

        var message = await client.ExpectAsync(Kind.Publish);
        Assert.Equal((limit, fitting), (message.Size, message.Payload));
        await client.SendAsync(Ack(qos == 1 ? Kind.PubAck : Kind.PubRec, message.Id, 0x80));
        Assert.Equal("last", (await client.ReceiveAsync()).Payload);
        await client.DisconnectAsync();
        Assert.Empty(await (await ConnectAsync(login)).DrainAsync());
    }

    [Theory]
    [InlineData(Prop.RequestProblemInformation, 0, false)]
    [InlineData(Prop.RequestProblemInformation, 1, true)]
    [InlineData(Prop.MaximumPacketSize, 30, false)]
    internal async Task A_reason_string_is_sent_only_if_it_is_wanted_and_fits(Prop property, int value, bool hasReason)
    {
        var client = await ConnectAsync(new() { Properties = [property.Of(value)] });

        var response = await client.CallAsync(client.EncodeSubscribe([("a#", 0)]), Kind.SubAck);

        Assert.Equal((0x8F, hasReason), (response.Rest[0], response.Text(Prop.ReasonString) is not null));
    }

    [Fact]
    public async Task Acknowledgements_and_requests_may_have_properties()
    {
        var (user, reason) = (Prop.User.Of("k", "v"), Prop.ReasonString.Of("fine"));
        var client = await ConnectAsync(new() { Properties = [user, user, Prop.RequestResponseInformation.Of(1)] });
        await client.SubscribeAsync(Topic, 2, user);
        await PublishAsync(new Message(Topic, Qos: 2));
        var message = await client.ExpectAsync(Kind.Publish);

        await client.CallAsync(Ack(Kind.PubRec, message.Id, [0, .. Properties(5, reason, user)]), Kind.PubRel);
        await client.SendAsync(Ack(Kind.PubComp, message.Id, 0));

        Assert.Empty(message.UserProperties);
        await client.DisconnectAsync(0, reason, user);
    }

    /// <summary>UNSUBACK follows the routing of all earlier messages, so that a wrong delivery would precede PINGRESP.</summary>
    private static async Task ExpectNoDeliveryAsync(RawClient client)
    {
        await client.UnsubscribeAsync("none");
        await client.SendAsync(Ping);
        await client.ExpectAsync(Kind.PingResp);
    }
}

using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

/// <summary>Sessions and takeover. A client returns to the same node, or to another.</summary>
[Collection(nameof(MqttClusters))]
public sealed class ResumeTests(MqttClusters clusters) : RawTest(clusters.Three)
{
    public static TheoryData<int, int> VersionsAndNodes => new() { { 4, 0 }, { 4, 1 }, { 5, 0 }, { 5, 2 } };

    [Theory]
    [MemberData(nameof(VersionsAndNodes))]
    public async Task An_empty_session_is_present_until_a_clean_start(int version, int node)
    {
        var persistent = Login.Persistent(version);
        var clean = new Login(version) { Id = persistent.Id };
        List<bool> present = [];

        foreach (var (index, login) in new[] { persistent, persistent, clean, persistent, persistent }.Index())
        {
            var client = await ConnectAsync(login, index % 2 * node);
            present.Add(client.ConnAck.IsSessionPresent);
            await client.DisconnectAsync();
        }

        Assert.Equal([false, true, false, false, true], present);
    }

    [Theory]
    [MemberData(nameof(VersionsAndNodes))]
    public async Task A_returning_client_gets_what_it_missed_in_order_and_once(int version, int node)
    {
        await PublishAsync(new Message(Topic, "before"));
        var login = await OfflineSubscriberAsync(Topic, 2, Login.Persistent(version));
        await PublishAsync(new(Topic, "a"), new($"{Topic}/other", "other"), new(Topic, "b", 2), new(Topic, "c"));

        var client = await ConnectAsync(login, node);
        await PublishAsync(new Message(Topic, "live"));

        Assert.Equal([("a", 1), ("b", 2), ("c", 1), ("live", 1)], (await client.DrainAsync()).Select(static one => (one.Payload, one.Qos)));
        await client.DisconnectAsync();
        Assert.Empty(await (await ConnectAsync(login)).DrainAsync());
    }

    [Theory]
    [MemberData(nameof(VersionsAndNodes))]
    public async Task Packets_in_flight_are_resent_in_order(int version, int node)
    {
        var login = Login.Persistent(version);
        var client = await SubscriberAsync(Topic, 2, login);
        await PublishAsync(new(Topic, "a"), new(Topic, "b", 2), new(Topic, "c", 2), new(Topic, "d"));
        List<int> ids = [];
        while (ids.Count < 4)
        {
            ids.Add((await client.ExpectAsync(Kind.Publish)).Id);
        }

        await client.CallAsync(Ack(Kind.PubRec, ids[1]), Kind.PubRel);
        client.Dispose();
        await PublishAsync(new Message(Topic, "e"));
        client = await ConnectAsync(login, node);

        List<ServerPacket> resent = [];
        while (resent.Count < 5)
        {
            resent.Add((await client.ReadAsync())!);
        }

        Assert.Equal(
            [(Kind.Publish, ids[0], "a", true), (Kind.PubRel, ids[1], "", false), (Kind.Publish, ids[2], "c", true),
                (Kind.Publish, ids[3], "d", true)],
            resent[..4].Select(static one => (one.Kind, one.Id, one.Payload, one.IsDuplicate)));
        Assert.Equal(("e", false, false), (resent[4].Payload, resent[4].IsDuplicate, ids.Contains(resent[4].Id)));
    }

    [Theory]
    [MemberData(nameof(VersionsAndNodes))]
    public async Task A_clients_QoS_2_ids_belong_to_its_session(int version, int node)
    {
        var (login, message) = (Login.Persistent(version), new Message(Topic, "first", 2));
        var subscriber = await SubscriberAsync(Topic, 2);
        await (await ConnectAsync(login)).CallAsync(message.Encode(version, 5), Kind.PubRec);

        await (await ConnectAsync(login, node)).CallAsync(message.Encode(version, 5, isDuplicate: true), Kind.PubRec);
        var completion = await (await ConnectAsync(login)).CallAsync(Ack(Kind.PubRel, 5), Kind.PubComp);
        await (await ConnectAsync(login, node)).CallAsync(new Message(Topic, "second", 2).Encode(version, 5), Kind.PubRec);
        await (await ConnectAsync(login with { IsClean = true })).CallAsync(new Message(Topic, "third", 2).Encode(version, 5), Kind.PubRec);

        Assert.Equal((0, "first second third"), (completion.Code, await subscriber.DrainTextAsync()));
    }

    [Fact]
    public async Task A_QoS_2_message_whose_connection_breaks_before_PUBREC_is_stored_once()
    {
        var (subscriber, login, messages) = (await SubscriberAsync(Topic, 2), Login.Persistent(), Numbered(9, 2));

        foreach (var (index, message) in messages.Index())
        {
            using (var broken = await ConnectAsync(login, index % 3))
            {
                await broken.SendAsync(message.Encode(5));
            }

            var client = await ConnectAsync(login, index / 3);
            await client.CallAsync(message.Encode(5, isDuplicate: true), Kind.PubRec);
            await client.CallAsync(Ack(Kind.PubRel, 1), Kind.PubComp);
        }

        Assert.Equal("0 1 2 3 4 5 6 7 8", await subscriber.DrainTextAsync());
    }

    [Theory]
    [MemberData(nameof(VersionsAndNodes))]
    public async Task A_takeover_closes_the_first_connection_publishes_its_will_and_keeps_the_session(int version, int node)
    {
        var login = Login.Persistent(version);
        var witness = await SubscriberAsync($"{Topic}/will");
        var first = await SubscriberAsync(Topic, 1, login with { Will = new($"{Topic}/will", "will") });

        var second = await ConnectAsync(login, node);

        await first.ExpectClosedAsync(0x8E);
        Assert.Equal("will", (await witness.ReceiveAsync()).Payload);
        await PublishAsync(new Message(Topic, "m"));
        Assert.Equal((true, "m"), (second.ConnAck.IsSessionPresent, await second.DrainTextAsync()));
    }

    [Theory]
    [InlineData(4, true)]
    [InlineData(4, false)]
    [InlineData(5, true)]
    [InlineData(5, false)]
    public async Task A_takeover_ends_the_session_if_either_connection_is_clean(int version, bool isFirstClean)
    {
        var persistent = Login.Persistent(version);
        var clean = new Login(version) { Id = persistent.Id };
        await SubscriberAsync(Topic, 1, isFirstClean ? clean : persistent);
        await PublishAsync(new Message(Topic, "in flight"));

        var second = await ConnectAsync(isFirstClean ? persistent : clean, 1);
        await PublishAsync(new Message(Topic, "later"));

        Assert.Equal((false, ""), (second.ConnAck.IsSessionPresent, await second.DrainTextAsync()));
    }

    [Fact]
    public async Task One_of_many_concurrent_connections_with_an_id_remains()
    {
        var login = Login.Persistent();
        var clients = await Task.WhenAll(Enumerable.Range(0, 6).Select(index => DialAsync(5, index % 3)));

        await Task.WhenAll(clients.Select(client => client.SendAsync(login.Encode())));
        var ends = clients.Select(static async client =>
        {
            while (await client.ReadAsync() is { } packet)
            {
                if (packet.Kind == Kind.PingResp)
                {
                    return true;
                }
            }

            return false;
        }).ToList();

        await Eventually.Holds(() => ends.Count(static end => end.IsCompleted) == clients.Length - 1);
        await clients[ends.FindIndex(static end => !end.IsCompleted)].SendAsync(Ping);
        Assert.Single(await Task.WhenAll(ends), static isAlive => isAlive);
    }

    [Fact]
    public async Task A_session_ends_with_its_connection_if_CONNECT_or_DISCONNECT_specifies_no_interval()
    {
        var login = await OfflineSubscriberAsync(Topic);

        await (await ConnectAsync(login)).DisconnectAsync(0, Prop.SessionExpiry.Of(0));
        var afterDisconnect = await ConnectAsync(login, 1);
        var withoutInterval = await ConnectAsync(login with { Expiry = null }, 2);
        await withoutInterval.DisconnectAsync();

        Assert.Equal(
            (false, true, false),
            (afterDisconnect.ConnAck.IsSessionPresent, withoutInterval.ConnAck.IsSessionPresent, (await ConnectAsync(login))
                .ConnAck.IsSessionPresent));
    }

    [Fact]
    public async Task A_session_keeps_its_options_and_can_change_its_version()
    {
        var login = Login.Persistent();
        var client = await SubscriberAsync($"{Topic}/removed", 1, login);
        await client.SubscribeAsync(Topic, 1, Prop.SubscriptionId.Of(9));
        await client.UnsubscribeAsync($"{Topic}/removed");
        await client.DisconnectAsync();
        await PublishAsync(new($"{Topic}/removed", "removed"), new(Topic, "m", 2));

        Assert.True(await (await ConnectAsync(login, 1)).ExpectAsync(Kind.Publish) is { Payload: "m", Qos: 1, SubscriptionIds: [9] });
        Assert.Equal("m", await (await ConnectAsync(login with { Version = 4 }, 2)).DrainTextAsync());
    }

    [Fact]
    public async Task A_subscription_starts_at_SUBACK_for_publishers_on_other_nodes()
    {
        var publisher = await ConnectAsync();
        for (var round = 0; round < 10; round++)
        {
            await publisher.PublishAsync($"{Topic}/{round}", "before");
            var client = await SubscriberAsync($"{Topic}/{round}", node: 1 + (round % 2));
            await publisher.PublishAsync($"{Topic}/{round}", "after");

            Assert.Equal("after", (await client.ReceiveAsync()).Payload);
        }
    }
}

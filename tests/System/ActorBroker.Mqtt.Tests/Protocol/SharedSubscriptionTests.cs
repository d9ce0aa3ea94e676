using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class SharedSubscriptionTests(MqttClusters clusters) : RawTest(clusters.Three)
{
    private string Shared => $"$share/g/{Topic}";

    [Theory]
    [InlineData(4, 1)]
    [InlineData(5, 0)]
    [InlineData(5, 2)]
    public async Task Each_message_goes_to_one_member_on_any_node(int version, int qos)
    {
        const int count = 30;
        var members = await Task.WhenAll(Enumerable.Range(0, 3).Select(node => SubscriberAsync(Shared, qos, new(version), node)));

        await PublishAsync(Numbered(count, 2));
        var shares = await ReceiveUntilMarkersAsync(members);

        Assert.Equal(Enumerable.Range(0, count).Select(static index => $"{index}").Order(), shares.SelectMany(static one => one)
            .Select(static one => one.Payload).Order());
        Assert.All(shares, Assert.NotEmpty);
        Assert.All(shares.SelectMany(static one => one), one => Assert.Equal((Topic, qos), (one.Topic, one.Qos)));
    }

    [Fact]
    public async Task A_group_is_its_name_and_its_filter_and_is_separate_from_plain_subscriptions()
    {
        var client = await ConnectAsync();
        foreach (var (index, filter) in new[] { Shared, $"$share/h/{Topic}", $"{Shared}/#", Topic }.Index())
        {
            await client.SubscribeAsync(filter, 1, Prop.SubscriptionId.Of(index + 1));
        }

        await PublishAsync(new Message(Topic));

        Assert.Equal([1, 2, 3, 4], (await client.ReceiveAsync(4)).Select(static one => Assert.Single(one.SubscriptionIds)).Order());
    }

    [Fact]
    public async Task A_new_group_gets_no_retained_or_earlier_messages()
    {
        var former = await SubscriberAsync(Shared);
        await former.UnsubscribeAsync(Shared);
        await PublishAsync(new Message(Topic, "retained", Retain: true));

        var member = await SubscriberAsync(Shared, node: 1);
        await PublishAsync(new Message(Topic, "new"));

        Assert.Equal("new", (await member.ReceiveAsync()).Payload);
        Assert.Empty(await former.DrainAsync());
    }

    [Fact]
    public async Task Messages_wait_for_an_offline_member()
    {
        var login = await OfflineSubscriberAsync(Shared);

        await PublishAsync(Numbered(3));

        Assert.Equal(["0", "1", "2"], (await (await ConnectAsync(login, 1)).ReceiveAsync(3)).Select(static one => one.Payload));
    }

    [Fact]
    public async Task A_connected_member_gets_the_share_of_an_offline_or_full_one()
    {
        await OfflineSubscriberAsync(Shared);

        // A node's requests reach the coordinator in order, so that it knows of the disconnection after this.
        await ConnectAsync();
        var full = await SubscriberAsync(Shared, 1, new() { Properties = [Prop.ReceiveMaximum.Of(1)] }, 2);
        await PublishAsync(new Message(Topic, "held"));
        await full.ExpectAsync(Kind.Publish);
        var member = await SubscriberAsync(Shared, node: 1);

        await PublishAsync(Numbered(4));

        Assert.Equal(["0", "1", "2", "3"], (await member.ReceiveAsync(4)).Select(static one => one.Payload));
    }

    [Theory]
    [InlineData(1, "sent marker")]
    [InlineData(2, "marker")]
    public async Task Only_QoS_1_moves_to_another_member_when_a_session_ends(int qos, string expected)
    {
        var login = new Login();
        var lost = await SubscriberAsync(Shared, qos, login);
        await PublishAsync(new Message(Topic, "sent", qos));
        await lost.ExpectAsync(Kind.Publish);
        var member = await SubscriberAsync(Shared, qos, node: 1);

        await ConnectAsync(login, 2);
        await PublishAsync(new Message(Topic, "marker", qos));

        Assert.Equal(expected, string.Join(' ', (await member.ReceiveAsync(expected.Split(' ').Length)).Select(static one => one.Payload)));
    }

    [Fact]
    public async Task A_QoS_2_delivery_is_completed_with_its_member_when_that_returns()
    {
        var login = Login.Persistent();
        var first = await SubscriberAsync(Shared, 2, login);
        await PublishAsync(new Message(Topic, "sent", 2));
        var sent = await first.ExpectAsync(Kind.Publish);
        var other = await SubscriberAsync(Shared, 2, node: 1);

        first.Dispose();
        var returned = await ConnectAsync(login, 2);

        var resent = await returned.ReceiveAsync();
        Assert.Equal((sent.Id, "sent", true), (resent.Id, resent.Payload, resent.IsDuplicate));
        Assert.All(await ReceiveUntilMarkersAsync(returned, other), Assert.Empty);
    }

    [Fact]
    public async Task A_rejected_message_goes_to_no_other_member()
    {
        var first = await SubscriberAsync(Shared);
        await PublishAsync(new Message(Topic, "rejected"));
        var message = await first.ExpectAsync(Kind.Publish);
        var other = await SubscriberAsync(Shared, node: 1);

        await first.SendAsync(Ack(Kind.PubAck, message.Id, 0x80));
        await first.UnsubscribeAsync(Shared);
        await first.DisconnectAsync();

        Assert.Empty((await ReceiveUntilMarkersAsync(other))[0]);
    }

    /// <summary>Publishes markers until each member has one, and returns each member's messages before it.</summary>
    private async Task<List<ServerPacket>[]> ReceiveUntilMarkersAsync(params RawClient[] members)
    {
        var shares = Task.WhenAll(members.Select(static async member =>
        {
            List<ServerPacket> share = [];
            while (await member.ReceiveAsync() is { Payload: not "marker" } message)
            {
                share.Add(message);
            }

            return share;
        }));
        var publisher = await ConnectAsync();
        await Eventually.Holds(async () =>
        {
            await publisher.PublishAsync(Topic, "marker");
            return shares.IsCompleted;
        });
        return await shares;
    }
}

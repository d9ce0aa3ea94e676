using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class RetainedTests(MqttClusters clusters) : RawTest(clusters.Three)
{
    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Every_SUBSCRIBE_on_any_node_gets_the_last_retained_message(int version)
    {
        await PublishAsync(new(Topic, "old", 2, Retain: true), new(Topic, "new", 1, Retain: true), new(Topic, "not retained"));

        for (var node = 0; node < 3; node++)
        {
            var client = await SubscriberAsync(Topic, 2, new(version), node);
            var first = await client.ReceiveAsync();
            await client.SubscribeAsync(Topic, 0);
            var second = Assert.Single(await client.DrainAsync());

            Assert.Equal(
                [("new", 1, true), ("new", 0, true)], new[] { first, second }.Select(static one => (one.Payload, one.Qos, one.Retain)));
        }
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task An_empty_payload_deletes_and_reaches_existing_subscriptions_without_the_flag(int version)
    {
        var client = await SubscriberAsync(Topic, 1, new(version), node: 1);

        await PublishAsync(new(Topic, "m", Retain: true), new(Topic, "", Retain: true));

        Assert.Equal([("m", false), ("", false)], (await client.DrainAsync()).Select(static one => (one.Payload, one.Retain)));
        Assert.Empty(await (await SubscriberAsync(Topic, node: 2)).DrainAsync());
    }

    [Fact]
    public async Task A_QoS_0_message_is_retained()
    {
        await PublishAsync(new Message(Topic, "m", 0, Retain: true));

        Assert.True(await (await SubscriberAsync(Topic, node: 1)).ReceiveAsync() is { Payload: "m", Qos: 0, Retain: true });
    }

    [Theory]
    [InlineData(0, "m", "m")]
    [InlineData(RetainedIfNew, "m", "")]
    [InlineData(RetainedNever, "", "")]
    public async Task Retain_Handling_chooses_which_SUBSCRIBE_gets_them(int handling, string first, string repeated)
    {
        await PublishAsync(new Message(Topic, "m", Retain: true));

        var client = await SubscriberAsync(Topic, 1 | handling);
        Assert.Equal(first, await client.DrainTextAsync());
        await client.SubscribeAsync(Topic, 1 | handling);
        Assert.Equal(repeated, await client.DrainTextAsync());
    }

    [Fact]
    public async Task Retain_As_Published_keeps_the_flag_of_live_and_queued_messages()
    {
        var (live, login) =
            (await SubscriberAsync(Topic, 1 | RetainAsPublished), await OfflineSubscriberAsync(Topic, 1 | RetainAsPublished));

        await PublishAsync(new(Topic, "a", Retain: true), new(Topic, "b"));

        Assert.Equal([true, false], (await live.DrainAsync()).Select(static one => one.Retain));
        Assert.Equal([true, false], (await (await ConnectAsync(login, 2)).DrainAsync()).Select(static one => one.Retain));
    }

    [Fact]
    public async Task No_Local_applies_to_retained_messages()
    {
        var client = await ConnectAsync();
        await client.PublishAsync($"{Topic}/own", "own", retain: true);
        await PublishAsync(new Message($"{Topic}/other", "other", Retain: true));

        await client.SubscribeAsync($"{Topic}/+", 1 | NoLocal);

        Assert.Equal("other", await client.DrainTextAsync());
    }

    [Fact]
    public async Task Each_matching_filter_of_a_SUBSCRIBE_gets_them_with_its_identifier()
    {
        await PublishAsync(new Message($"{Topic}/a", "m", Retain: true));
        var client = await ConnectAsync();

        await client.CallAsync(client.EncodeSubscribe([($"{Topic}/+", 0), ($"{Topic}/#", 1)], Prop.SubscriptionId.Of(300)), Kind.SubAck);

        Assert.Equal(
            [(0, 300L), (1, 300L)], (await client.DrainAsync()).Select(static one => (one.Qos, Assert.Single(one.SubscriptionIds))));
    }

    [Fact]
    public async Task A_filter_that_is_repeated_in_one_SUBSCRIBE_gets_them_twice()
    {
        await PublishAsync(new Message(Topic, "m", Retain: true));
        var client = await ConnectAsync();

        await client.CallAsync(client.EncodeSubscribe([(Topic, 1), (Topic, 1)]), Kind.SubAck);

        Assert.Equal("m m", await client.DrainTextAsync());
    }

    [Fact]
    public async Task A_resumed_session_gets_only_those_that_it_has_not_acknowledged()
    {
        await PublishAsync([.. Enumerable.Range(0, 4).Select(index => new Message($"{Topic}/{index}", $"{index}", Retain: true))]);
        var login = Login.Persistent() with { Properties = [Prop.ReceiveMaximum.Of(1)] };
        var client = await SubscriberAsync($"{Topic}/+", 1, login);
        var acknowledged = await client.ReceiveAsync();

        await client.DisconnectAsync();

        var rest = await (await ConnectAsync(login, 1)).DrainAsync();
        Assert.Equal(["0", "1", "2", "3"], rest.Append(acknowledged).Select(static one => one.Payload).Order());
        Assert.All(rest, static one => Assert.True(one.Retain));
    }
}

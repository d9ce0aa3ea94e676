using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class ConnectTests(MqttClusters clusters) : RawTest(clusters.Single)
{
    [Fact]
    public async Task CONNACK_announces_limits_and_no_missing_feature()
    {
        var connAck = (await ConnectAsync(new() { KeepAlive = 600 })).ConnAck;

        Prop[] features = [Prop.RetainAvailable, Prop.WildcardsAvailable, Prop.SubscriptionIdsAvailable, Prop.SharedAvailable];
        Assert.All(features, feature => Assert.NotEqual(0, connAck.Number(feature)));
        Assert.All(
            [Prop.MaximumQos, Prop.ServerKeepAlive, Prop.AssignedClientId, Prop.ResponseInformation], id => Assert.Null(connAck.Text(id)));
        Assert.True(connAck.Number(Prop.MaximumPacketSize) > 1 << 20);
        Assert.True(connAck.Number(Prop.TopicAliasMaximum) > 0);
    }

    [Fact]
    public async Task An_assigned_client_id_is_unique_and_resumes_its_session()
    {
        var login = Login.Persistent() with { Id = "" };
        var (first, second) = (await ConnectAsync(login), await ConnectAsync(login));
        var id = first.ConnAck.Text(Prop.AssignedClientId)!;

        await first.DisconnectAsync();

        Assert.NotEqual(id, second.ConnAck.Text(Prop.AssignedClientId));
        Assert.True((await ConnectAsync(login with { Id = id })).ConnAck.IsSessionPresent);
        await second.PingAsync();
    }

    [Fact]
    public async Task An_empty_client_id_needs_a_clean_session_in_3_1_1()
    {
        var (first, second) = (await ConnectAsync(new(4) { Id = "" }), await ConnectAsync(new(4) { Id = "" }));

        Assert.Equal(2, await RejectionOfAsync(Login.Persistent(4) with { Id = "" }));
        await Task.WhenAll(first.PingAsync(), second.PingAsync());
    }

    [Theory]
    [InlineData("a/+/# \u00e9\U0001F600", 1)]
    [InlineData("x", 65_000)]
    public async Task Any_text_is_a_client_id(string part, int count)
    {
        var login = await OfflineSubscriberAsync(
            Topic, 1, Login.Persistent() with { Id = Topic + string.Concat(Enumerable.Repeat(part, count)) });

        Assert.True((await ConnectAsync(login)).ConnAck.IsSessionPresent);
    }

    [Theory]
    [InlineData("MQTT", 3)]
    [InlineData("MQTT", 6)]
    [InlineData("MQIsdp", 2)]
    public async Task An_unsupported_version_is_rejected(string name, byte level)
    {
        var client = await DialAsync(4);

        await client.SendAsync(Frame(0x10, Text(name), [level, 2, 0, 0], Text("c")));

        Assert.Equal(1, (await client.ExpectAsync(Kind.ConnAck)).Code);
        await client.ExpectClosedAsync();
    }

    [Theory]
    [InlineData("C0 00")] // not CONNECT
    [InlineData("11 0D 0004 4D515454 04 02 0000 0001 63")] // flags in the fixed header
    [InlineData("10 0D 0004 4D515458 04 02 0000 0001 63")] // another protocol name
    [InlineData("10 0D 0004 4D515454 04 03 0000 0001 63")] // the reserved flag
    [InlineData("10 0D 0004 4D515454 04 0A 0000 0001 63")] // will QoS without a will
    [InlineData("10 0D 0004 4D515454 04 22 0000 0001 63")] // will retain without a will
    [InlineData("10 12 0004 4D515454 04 1E 0000 0001 63 0001 74 0000")] // will QoS 3
    [InlineData("10 12 0004 4D515454 04 06 0000 0001 63 0001 23 0000")] // a wildcard in the will's topic
    [InlineData("10 10 0004 4D515454 04 42 0000 0001 63 0001 70")] // a password without a user name
    [InlineData("10 0D 0004 4D515454 04 82 0000 0001 63")] // a missing user name
    [InlineData("10 0E 0004 4D515454 04 02 0000 0001 63 00")] // an extra byte
    [InlineData("10 0D 0004 4D515454 04 02 0000 0001 00")] // U+0000
    [InlineData("10 0F 0004 4D515454 04 02 0000 0003 EDA080")] // a surrogate
    [InlineData("10 FF FF FF FF 01")] // a length of five bytes
    [InlineData("10 00")]
    public async Task A_malformed_CONNECT_gets_no_response_in_3_1_1(string packet)
    {
        var client = await DialAsync(4);

        await client.SendAsync(Hex(packet));

        await client.ExpectClosedAsync();
    }

    [Theory]
    [InlineData("11 00000001 11 00000001", 0x82)] // Session Expiry Interval twice
    [InlineData("21 0000", 0x82)] // Receive Maximum 0
    [InlineData("27 00000000", 0x82)] // Maximum Packet Size 0
    [InlineData("17 02", 0x82)]
    [InlineData("19 02", 0x82)]
    [InlineData("16 0001 00", 0x82)] // authentication data without a method
    [InlineData("15 0001 78", 0x8C)] // an unknown authentication method
    [InlineData("23 0001", 0x81)] // a property of PUBLISH
    [InlineData("7F 00", 0x81)]
    [InlineData("11 0000", 0x81)]
    [InlineData("26 0001 6B 0001 FF", 0x81)]
    public async Task An_invalid_property_gets_its_code_in_CONNACK(string properties, int code) =>
        Assert.Equal(code, await RejectionOfAsync(new() { Properties = [Hex(properties)] }));

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task Packets_may_follow_CONNECT_before_CONNACK(int version)
    {
        var client = await DialAsync(version);

        await client.SendAsync(
            new Login(version).Encode(), client.EncodeSubscribe([(Topic, 0)]), new Message(Topic, "early", 0).Encode(version));

        Assert.Equal(0, (await client.ExpectAsync(Kind.ConnAck)).Code);
        await client.ExpectAsync(Kind.SubAck);
        Assert.Equal("early", (await client.ReceiveAsync()).Payload);
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_client_may_send_everything_and_close_without_reading(int version)
    {
        var subscriber = await SubscriberAsync(Topic);
        var client = await DialAsync(version);

        await client.SendAsync(
            new Login(version) { Will = new(Topic, "will") }.Encode(), new Message(Topic, "only", 0).Encode(version), Frame(0xE0));
        client.Dispose();

        Assert.Equal("only", (await subscriber.ReceiveAsync()).Payload);
        Assert.Empty(await subscriber.DrainAsync());
    }

    [Fact]
    public async Task A_rejected_CONNECT_changes_nothing()
    {
        var login = Login.Persistent();
        var (holder, intruder) = (await SubscriberAsync(Topic, 1, login), await DialAsync());
        var rejected = login with { IsClean = true, Will = new(Topic, "will"), Properties = [Prop.AuthenticationMethod.Of("unknown")] };

        await intruder.SendAsync(rejected.Encode(), new Message(Topic, "early").Encode(5));

        Assert.Equal(0x8C, (await intruder.ExpectAsync(Kind.ConnAck)).Code);
        await intruder.ExpectClosedAsync();
        await PublishAsync(new Message(Topic, "later"));
        Assert.Equal("later", await holder.DrainTextAsync());
    }

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_second_CONNECT_is_a_protocol_error(int version)
    {
        var client = await ConnectAsync(new(version));

        await client.SendAsync(new Login(version).Encode());

        await client.ExpectClosedAsync(0x82);
    }

    [Fact]
    public async Task Packets_may_arrive_byte_by_byte()
    {
        var client = await DialAsync();
        var payload = new string('p', 200);

        foreach (var one in Join(new Login().Encode(), client.EncodeSubscribe([(Topic, 0)]), new Message(Topic, payload, 0).Encode(5)))
        {
            await client.SendAsync([[one]]);
        }

        await client.ExpectAsync(Kind.ConnAck);
        await client.ExpectAsync(Kind.SubAck);
        Assert.Equal(payload, (await client.ReceiveAsync()).Payload);
    }
}

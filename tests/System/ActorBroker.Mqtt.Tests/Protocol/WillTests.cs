using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class WillTests(MqttClusters clusters) : RawTest(clusters.Three)
{
    private Message Delayed => new(Topic, "delayed") { Properties = [Prop.WillDelay.Of(100_000)] };

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_will_follows_the_last_message_with_its_QoS_and_retain_flag(int version)
    {
        var witness = await SubscriberAsync(Topic, 2, node: 1);
        var client = await ConnectAsync(new(version) { Will = new(Topic, "will", 2, Retain: true) });

        await client.SendAsync(new Message(Topic, "last", 0, Retain: true).Encode(version));
        client.Dispose();

        Assert.Equal([("last", 0, false), ("will", 2, false)], (await witness.ReceiveAsync(2))
            .Select(static one => (one.Payload, one.Qos, one.Retain)));
        Assert.True(await (await SubscriberAsync(Topic, 2, node: 2)).ReceiveAsync() is { Payload: "will", Qos: 2, Retain: true });
    }

    [Theory]
    [InlineData(4, 0, "")]
    [InlineData(5, 0, "")]
    [InlineData(5, 0x04, "will")]
    [InlineData(5, 0x80, "will")]
    public async Task Only_a_normal_DISCONNECT_discards_the_will(int version, int code, string expected)
    {
        var (witness, login) = (await SubscriberAsync(Topic), new Login(version));

        await (await ConnectAsync(login with { Will = new(Topic, "will") })).DisconnectAsync(code);

        Assert.Equal(expected, await WillsOfAsync(login, witness));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Resuming_the_session_cancels_a_delayed_will(bool isTakeover)
    {
        var (witness, login) = (await SubscriberAsync(Topic), Login.Persistent());
        var client = await ConnectAsync(login with { Will = Delayed });

        await (isTakeover ? Task.CompletedTask : client.DisconnectAsync(0x04));
        await (await ConnectAsync(login, 1)).DisconnectAsync(0, Prop.SessionExpiry.Of(0));

        Assert.Equal("", await WillsOfAsync(login, witness));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_clean_start_ends_the_session_and_publishes_a_delayed_will(bool isTakeover)
    {
        var (witness, login) = (await SubscriberAsync(Topic), Login.Persistent());
        var client = await ConnectAsync(login with { Will = Delayed });

        await (isTakeover ? Task.CompletedTask : client.DisconnectAsync(0x04));

        Assert.Equal("delayed", await WillsOfAsync(login with { IsClean = true }, witness));
    }

    [Fact]
    public async Task A_session_that_ends_with_its_connection_does_not_delay_its_will()
    {
        var witness = await SubscriberAsync(Topic);

        (await ConnectAsync(new() { Will = Delayed }, 1)).Dispose();

        var will = await witness.ReceiveAsync();
        Assert.Equal(("delayed", null), (will.Payload, will.Number(Prop.WillDelay)));
    }

    [Fact]
    public async Task A_will_precedes_the_messages_of_the_connection_that_takes_over()
    {
        var login = new Login { Will = new(Topic, "offline", Retain: true) };
        await ConnectAsync(login);

        await (await ConnectAsync(login, 1)).PublishAsync(Topic, "online", retain: true);

        Assert.Equal("online", await (await SubscriberAsync(Topic, node: 2)).DrainTextAsync());
    }

    /// <summary>Returns the payloads before a marker, which is the will of one more connection with the client id.</summary>
    private async Task<string> WillsOfAsync(Login login, RawClient witness)
    {
        (await ConnectAsync(login with { Will = new(Topic, "marker") }, 2)).Dispose();
        List<string> payloads = [];
        while ((await witness.ReceiveAsync()).Payload is not "marker" and var payload)
        {
            payloads.Add(payload);
        }

        return string.Join(' ', payloads);
    }
}

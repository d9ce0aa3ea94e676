using ActorBroker.Client;
using static ActorBroker.Mqtt.Tests.Raw.Packets;

namespace ActorBroker.Mqtt.Tests.Protocol;

/// <summary>What devices, bridges and monitors expect because Mosquitto does it.</summary>
public sealed class DeviceTests : RawTest
{
    [Fact]
    public async Task Version_3_1_resumes_without_a_flag_and_may_repeat_any_packet()
    {
        await StartAsync();
        var login = await OfflineSubscriberAsync(Topic, 2, Login.Persistent(3));
        await PublishAsync(new Message(Topic, "waiting", 2));

        var client = await ConnectAsync(login);
        await client.CallAsync(Frame(0x8A, Number(1), Text("other"), [1]), Kind.SubAck);
        await client.CallAsync(new Message("other", "own", 2).Encode(3, 2), Kind.PubRec);
        await client.CallAsync(Frame(0x6A, Number(2)), Kind.PubComp);

        Assert.False(client.ConnAck.IsSessionPresent);
        Assert.Equal("waiting own", await client.DrainTextAsync());
        Assert.Equal(2, await RejectionOfAsync(new(3) { Id = "" }));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task A_bridge_gets_no_echo_keeps_the_retain_flag_and_reports_its_state(int version)
    {
        const string State = "$SYS/broker/connection/edge/state";
        await StartAsync();
        var monitor = await SubscriberAsync(State);
        var bridge = await SubscriberAsync(Topic, 1, new(version) { Id = "edge", IsBridge = true, Will = new(State, "0", Retain: true) });

        await bridge.PublishAsync(State, "1", retain: true);
        await bridge.PublishAsync(Topic, "from the edge");
        await PublishAsync(new Message(Topic, "from the center", Retain: true));
        var received = await bridge.ReceiveAsync();
        bridge.Dispose();

        Assert.Equal(("from the center", true), (received.Payload, received.Retain));
        Assert.Equal(["1", "0"], (await monitor.ReceiveAsync(2)).Select(static one => one.Payload));
        Assert.Equal(0x87, await monitor.TryPublishAsync(new(State, "1")));
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(4, 1)]
    [InlineData(4, 2)]
    public async Task A_denied_message_or_will_is_counted_and_blocks_no_other(int version, int qos)
    {
        await StartAsync("permissions=deny publish secret");
        var device = await ConnectAsync(Login.Persistent(version) with { Will = new("secret") });

        await device.PublishAsync("secret", "denied", qos);
        await device.PublishAsync(Topic, "allowed", qos);

        Assert.Equal("allowed", Assert.Single(await Kafka.RecordsAsync("mqtt")).ValueText);
        await Cluster.ExpectDroppedAsync("rejected", 2);
    }

    [Fact]
    public async Task A_wide_filter_gets_and_queues_only_what_its_client_may_read()
    {
        await StartAsync("permissions=allow publish #;allow subscribe home/%c/#;allow all $marker/#", "max-queued-messages=2");
        await PublishAsync(new("home/b/door", "other", Retain: true), new("home/a/door", "retained", Retain: true));
        var login = Login.Persistent() with { Id = "a" };
        var client = await SubscriberAsync("#", 1, login);
        Assert.Equal("retained", await client.DrainTextAsync());
        await client.DisconnectAsync();

        await PublishAsync([.. Enumerable.Repeat(new Message("home/b/door", "other"), 5), new("home/a/door", "own")]);

        Assert.Equal("own", await (await ConnectAsync(login)).DrainTextAsync());
        Assert.Equal(0, Cluster.Metric("dropped", "queue_full"));
    }

    [Fact]
    public async Task Only_the_broker_writes_its_statistics()
    {
        const string Version = "$SYS/broker/version";
        await StartAsync();
        var monitor = await SubscriberAsync(Version);
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers });

        Assert.Equal(0x87, await monitor.TryPublishAsync(new(Version, "from a client")));
        await producer.ProduceAsync(new("mqtt", Version, "from a producer"));

        var message = Assert.Single(await monitor.DrainAsync());
        Assert.StartsWith("actorbroker version ", message.Payload);
        Assert.True(message.Retain);
        Assert.Empty(await (await SubscriberAsync("#")).DrainAsync());
    }
}

using ActorBroker.Testing;

namespace ActorBroker.Mqtt.Tests.Operations;

public sealed class TestBrokerTests
{
    [Theory]
    [InlineData(false, "mqtt ws")]
    [InlineData(true, "mqtts wss")]
    public async Task The_addresses_serve_MQTT_and_survive_a_restart(bool usesTls, string schemes)
    {
        await using var cluster = await MqttCluster.StartAsync(1, options => options.Tls = usesTls);
        var (kafka, before) = (cluster.Kafka, (cluster.Kafka.MqttAddress, cluster.Kafka.MqttWebSocketAddress));

        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();

        Assert.Equal(schemes, $"{kafka.MqttAddress.Scheme} {kafka.MqttWebSocketAddress.Scheme}");
        Assert.Equal(before, (kafka.MqttAddress, kafka.MqttWebSocketAddress));
        using var page = await FieldDevice.ConnectAsync(cluster.CreateOptions(usesWebSocket: true), "page");
        using var sensor = await FieldDevice.ConnectAsync(cluster.CreateOptions(), "sensor");
        await page.SubscribeAsync("#");
        await sensor.PublishAsync("a", "b");
        Assert.Equal("a=b", await page.ReceiveAsync());
    }

    [Fact]
    public async Task The_address_names_the_missing_option()
    {
        await using var kafka = await TestKafka.StartAsync();

        Assert.Contains(
            "TestKafkaOptions.Mqtt", Assert.Throws<InvalidOperationException>(() => kafka.MqttAddress).Message, StringComparison.Ordinal);
    }
}

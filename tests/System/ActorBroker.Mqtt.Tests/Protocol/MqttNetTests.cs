using System.Buffers;
using System.Threading.Channels;
using MQTTnet;
using MQTTnet.Protocol;

namespace ActorBroker.Mqtt.Tests.Protocol;

[Collection(nameof(MqttClusters))]
public sealed class MqttNetTests(MqttClusters clusters) : IDisposable
{
    private readonly string topic = MqttCluster.UniqueName();
    private readonly IMqttClient client = new MqttClientFactory().CreateMqttClient();
    private readonly Channel<MqttApplicationMessage> received = Channel.CreateUnbounded<MqttApplicationMessage>();

    public static IEnumerable<object[]> Transports =>
        from version in Enumerable.Range(4, 2)
        from transport in (string[])["mqtt", "mqtts", "ws", "wss"]
        select new object[] { version, transport };

    public void Dispose() => client.Dispose();

    [Theory]
    [MemberData(nameof(Transports))]
    public async Task Binary_payloads_make_a_round_trip_at_each_QoS(int version, string transport)
    {
        var cluster = transport is "mqtts" or "wss" ? clusters.Secured : clusters.Single;
        await ConnectAsync(cluster.CreateOptions(0, version, transport is "ws" or "wss").WithCredentials("admin", MqttClusters.Password));
        await client.SubscribeAsync($"{topic}/#", MqttQualityOfServiceLevel.ExactlyOnce);
        var payload = new byte[100_000];
        new Random(version).NextBytes(payload);

        foreach (var qos in Enum.GetValues<MqttQualityOfServiceLevel>())
        {
            Assert.True((await client.PublishBinaryAsync($"{topic}/{qos}", payload, qos)).IsSuccess);

            var message = await ReceiveAsync();
            Assert.Equal(($"{topic}/{qos}", qos), (message.Topic, message.QualityOfServiceLevel));
            Assert.Equal(payload, message.Payload.ToArray());
        }

        await client.DisconnectAsync();
    }

    [Fact]
    public async Task A_session_resumes_on_another_node_and_transport_with_the_messages_properties()
    {
        var cluster = clusters.Three;
        await ConnectAsync(cluster.CreateOptions().WithClientId(topic).WithSessionExpiryInterval(3600));
        await client.SubscribeAsync(topic, MqttQualityOfServiceLevel.AtLeastOnce);
        await client.DisconnectAsync(sessionExpiryInterval: 3600);
        using var publisher = new MqttClientFactory().CreateMqttClient();
        await publisher.ConnectAsync(cluster.CreateOptions(1).Build());
        await publisher.PublishAsync(new MqttApplicationMessageBuilder().WithTopic(topic).WithPayload("request").WithResponseTopic("reply")
            .WithCorrelationData([0, 255]).WithQualityOfServiceLevel(MqttQualityOfServiceLevel.AtLeastOnce).Build());

        var result = await ConnectAsync(cluster.CreateOptions(2, usesWebSocket: true).WithClientId(topic).WithCleanStart(false));

        var message = await ReceiveAsync();
        Assert.Equal((true, "request", "reply"), (result.IsSessionPresent, message.ConvertPayloadToString(), message.ResponseTopic));
        Assert.Equal([0, 255], message.CorrelationData);
    }

    private async Task<MqttClientConnectResult> ConnectAsync(MqttClientOptionsBuilder options)
    {
        client.ApplicationMessageReceivedAsync += arrival => received.Writer.WriteAsync(arrival.ApplicationMessage).AsTask();
        var result = await client.ConnectAsync(options.Build());
        Assert.Equal(MqttClientConnectResultCode.Success, result.ResultCode);
        return result;
    }

    private Task<MqttApplicationMessage> ReceiveAsync() => received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);
}

using System.Text;
using MQTTnet;
using MQTTnet.Formatter;
using MQTTnet.LowLevelClient;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace ActorBroker.Upgrade.Services;

/// <summary>An MQTT 5 connection that sends only the packets that it is given, so that it can leave an exchange unfinished.</summary>
internal sealed class MqttDevice : IDisposable
{
    private const ushort PacketId = 100;

    private readonly ILowLevelMqttClient client = new MqttClientFactory().CreateLowLevelMqttClient();
    private readonly CancellationTokenSource deadline = new(Nodes.Limit);

    /// <summary>Returns the CONNECT packet for a session that never expires.</summary>
    public static MqttConnectPacket Persistent(string clientId) => new() { ClientId = clientId, SessionExpiryInterval = uint.MaxValue };

    public static MqttPublishPacket Message(string topic, string payload, int qos, ushort packetId = PacketId) => new()
    {
        Topic = topic,
        PayloadSegment = Encoding.UTF8.GetBytes(payload),
        QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos,
        PacketIdentifier = packetId,
    };

    /// <summary>Retries while the node is unavailable, because its peers list it before it accepts clients.</summary>
    public static async Task<MqttDevice> ConnectAsync(int port, MqttConnectPacket connect)
    {
        MqttDevice? device = null;
        await Nodes.Await($"{connect.ClientId} is connected", async () => (device = await TryConnectAsync(port, connect)) is not null);
        return device!;
    }

    private static async Task<MqttDevice?> TryConnectAsync(int port, MqttConnectPacket connect)
    {
        var device = new MqttDevice();
        var options = new MqttClientOptionsBuilder().WithTcpServer("127.0.0.1", port).WithProtocolVersion(MqttProtocolVersion.V500);
        await device.client.ConnectAsync(options.Build(), device.deadline.Token);
        var response = await device.CallAsync<MqttConnAckPacket>(connect);
        if (response.ReasonCode == MqttConnectReasonCode.ServerUnavailable)
        {
            device.Dispose();
            return null;
        }

        return response.ReasonCode == MqttConnectReasonCode.Success
            ? device
            : throw new InvalidDataException($"Failed to connect as {connect.ClientId}: {response.ReasonCode}");
    }

    public Task SubscribeAsync(string filter, int qos, uint identifier = 0) => CallAsync<MqttSubAckPacket>(new MqttSubscribePacket
    {
        PacketIdentifier = PacketId,
        SubscriptionIdentifier = identifier,
        TopicFilters = [new() { Topic = filter, QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos }],
    });

    public async Task PublishAsync(MqttPublishPacket message)
    {
        if (message.QualityOfServiceLevel == MqttQualityOfServiceLevel.AtLeastOnce)
        {
            await CallAsync<MqttPubAckPacket>(message);
            return;
        }

        await CallAsync<MqttPubRecPacket>(message);
        await CallAsync<MqttPubCompPacket>(new MqttPubRelPacket { PacketIdentifier = message.PacketIdentifier });
    }

    public async Task<T> CallAsync<T>(MqttPacket request) where T : MqttPacket
    {
        await client.SendAsync(request, deadline.Token);
        return await ReceiveAsync<T>();
    }

    public async Task<T> ReceiveAsync<T>() where T : MqttPacket
    {
        var packet = await client.ReceiveAsync(deadline.Token);
        return packet as T ?? throw new InvalidDataException($"Expected {typeof(T).Name}, but got {packet?.ToString() ?? "a disconnect"}.");
    }

    public void Dispose()
    {
        client.Dispose();
        deadline.Dispose();
    }
}

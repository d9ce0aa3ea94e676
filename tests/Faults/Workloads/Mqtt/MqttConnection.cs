using System.Security.Cryptography.X509Certificates;
using System.Text;
using MQTTnet;
using MQTTnet.Formatter;
using MQTTnet.LowLevelClient;
using MQTTnet.Packets;
using MQTTnet.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>
/// Sends and receives single packets. A full client would hide the steps between which a row kills a node.
/// </summary>
internal sealed class MqttConnection : IDisposable
{
    public static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(10);

    private readonly ILowLevelMqttClient client = new MqttClientFactory().CreateLowLevelMqttClient();

    public bool IsSessionPresent { get; private set; }

    public static MqttConnectPacket Login(string clientId, bool isPersistent = false) => new()
    {
        ClientId = clientId,
        CleanSession = !isPersistent,
        SessionExpiryInterval = isPersistent ? 86_400u : 0,
        KeepAlivePeriod = 600,
        Username = SecuredCluster.User,
        Password = Encoding.UTF8.GetBytes(SecuredCluster.Password),
    };

    public static MqttConnectPacket WithWill(MqttConnectPacket login, string topic, string payload, int qos, int delaySeconds = 0)
    {
        login.WillFlag = true;
        login.WillTopic = topic;
        login.WillMessage = Encoding.UTF8.GetBytes(payload);
        login.WillQoS = (MqttQualityOfServiceLevel)qos;
        login.WillDelayInterval = (uint)delaySeconds;
        return login;
    }

    public static MqttPublishPacket Message(string topic, string payload, int qos, ushort packetId = 1, bool retain = false) => new()
    {
        Topic = topic,
        PayloadSegment = Encoding.UTF8.GetBytes(payload),
        QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos,
        PacketIdentifier = packetId,
        Retain = retain,
    };

    public static MqttSubscribePacket Subscription(string filter, int qos) => new()
    {
        PacketIdentifier = ushort.MaxValue,
        TopicFilters = [new() { Topic = filter, QualityOfServiceLevel = (MqttQualityOfServiceLevel)qos }],
    };

    public static string TextOf(MqttPublishPacket message) => Encoding.UTF8.GetString(message.Payload);

    /// <exception cref="IOException">The node has rejected the connection.</exception>
    public static async Task<MqttConnection> OpenAsync(ProcessCluster cluster, int node, MqttConnectPacket login, bool isVersion5 = true)
    {
        var options = new MqttClientOptionsBuilder()
            .WithTcpServer(cluster.Nodes.HostOf(node), 8883)
            .WithTlsOptions(static tls => tls.UseTls().WithRevocationMode(X509RevocationMode.NoCheck))
            .WithProtocolVersion(isVersion5 ? MqttProtocolVersion.V500 : MqttProtocolVersion.V311);
        var connection = new MqttConnection();
        try
        {
            await connection.client.ConnectAsync(options.Build(), CancellationToken.None).WaitAsync(ResponseTimeout);
            var response = await connection.CallAsync<MqttConnAckPacket>(login);
            connection.IsSessionPresent = response.IsSessionPresent;
            var code = isVersion5 ? (int)response.ReasonCode : (int)response.ReturnCode;
            return code == 0 ? connection : throw new IOException($"Failed to connect: the reason code is {code}.");
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    public Task SendAsync(MqttPacket packet) => client.SendAsync(packet, CancellationToken.None).WaitAsync(ResponseTimeout);

    public async Task<T> CallAsync<T>(MqttPacket request)
        where T : MqttPacket
    {
        await SendAsync(request);
        return await ExpectAsync<T>();
    }

    public async Task<T> ExpectAsync<T>()
        where T : MqttPacket =>
        await ReceiveAsync().WaitAsync(ResponseTimeout) as T ?? throw new IOException($"The next packet is not a {typeof(T).Name}.");

    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<MqttPacket> ReceiveAsync() => await client.ReceiveAsync(CancellationToken.None) switch
    {
        null => throw new IOException("The node has closed the connection."),
        MqttDisconnectPacket end => throw new IOException($"The node has sent DISCONNECT: {end.ReasonCode}"),
        var packet => packet,
    };

    /// <summary>Closes the connection without DISCONNECT.</summary>
    public void Dispose() => client.Dispose();
}

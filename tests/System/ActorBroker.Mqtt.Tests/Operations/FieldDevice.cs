using System.Threading.Channels;
using MQTTnet;
using MQTTnet.Protocol;

namespace ActorBroker.Mqtt.Tests.Operations;

/// <summary>An MQTTnet client with a persistent session, which collects its messages as "TOPIC=PAYLOAD".</summary>
internal sealed class FieldDevice : IDisposable
{
    private readonly Channel<string> received = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource<MqttClientDisconnectReason> closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private FieldDevice()
    {
        Client.ApplicationMessageReceivedAsync += delivery =>
            received.Writer.WriteAsync($"{delivery.ApplicationMessage.Topic}={delivery.ApplicationMessage.ConvertPayloadToString()}")
                .AsTask();
        Client.DisconnectedAsync += end => Task.FromResult(closed.TrySetResult(end.Reason));
    }

    public IMqttClient Client { get; } = new MqttClientFactory().CreateMqttClient();

    public MqttClientConnectResult Result { get; private set; } = null!;

    public Task<MqttClientDisconnectReason> Closed => closed.Task.WaitAsync(Eventually.Deadline);

    public static async Task<FieldDevice> ConnectAsync(MqttClientOptionsBuilder options, string clientId)
    {
        var device = new FieldDevice();
        device.Result = await device.Client.ConnectAsync(
            options.WithClientId(clientId).WithCleanStart(false).WithSessionExpiryInterval(3600).Build());
        return device;
    }

    public async Task SubscribeAsync(string filter) => Assert.Equal(
        MqttClientSubscribeResultCode.GrantedQoS1,
        (await Client.SubscribeAsync(filter, MqttQualityOfServiceLevel.AtLeastOnce)).Items.Single().ResultCode);

    public async Task PublishAsync(string topic, string payload, bool retain = false) =>
        Assert.True((await Client.PublishStringAsync(topic, payload, MqttQualityOfServiceLevel.AtLeastOnce, retain)).IsSuccess);

    public Task<string> ReceiveAsync() => received.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Deadline);

    public void Dispose() => Client.Dispose();
}

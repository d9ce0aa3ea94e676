using ActorBroker.FaultHarness;
using MQTTnet;
using MQTTnet.Protocol;

namespace ActorBroker.Guarantees.Flows;

internal abstract class MqttFlow(string name, string title, FlowRoles roles) : Flow(name, title, roles, "mqtt")
{
    protected const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;
    private const uint ExpirySeconds = 3600;

    protected Task<IMqttClient> ConnectAsync(CancellationToken cancellation) => UseAsync(() => OpenAsync(cancellation), CloseAsync);

    private static async Task CloseAsync(IMqttClient client)
    {
        using (client)
        {
            await client.DisconnectAsync(new MqttClientDisconnectOptions { SessionExpiryInterval = ExpirySeconds });
        }
    }

    private async Task<IMqttClient> OpenAsync(CancellationToken cancellation)
    {
        var client = new MqttClientFactory().CreateMqttClient();
        client.ApplicationMessageReceivedAsync += delivery =>
        {
            Recorder.Receive(delivery.ApplicationMessage.ConvertPayloadToString(), delivery.ApplicationMessage.Dup);
            return Task.CompletedTask;
        };
        var options = new MqttClientOptionsBuilder().WithTcpServer("127.0.0.1", Site.Entry.MqttAddress.Port)
            .WithClientId(Name).WithCleanStart(false).WithSessionExpiryInterval(ExpirySeconds);
        await client.ConnectAsync(options.Build(), cancellation);
        return client;
    }
}

/// <summary>It subscribes only once, so the cluster must retain the session.</summary>
internal sealed class MqttSessionFlow() : MqttFlow("mqtt_session", "MQTT session", FlowRoles.Reader)
{
    protected override Promise Promise => InOrder with { FlagsRepeats = true };

    public override bool OwnsMessages => true;

    protected override async Task CreateAsync(CancellationToken cancellation) =>
        await (await ConnectAsync(cancellation)).SubscribeAsync($"{Name}/#", Qos, cancellation);

    protected override async Task ReadAsync(CancellationToken cancellation) =>
        await (await ConnectAsync(cancellation)).PingAsync(cancellation);
}

internal sealed class MqttPublisherFlow() : MqttFlow("mqtt_publisher", "MQTT publisher", FlowRoles.Writer)
{
    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var result = await (await ConnectAsync(cancellation)).PublishStringAsync($"{Name}/a", body, Qos, cancellationToken: cancellation);
        if (!result.IsSuccess)
        {
            throw new IOException($"Failed to publish: {result.ReasonCode}");
        }
    }
}

/// <summary>Each message has its own MQTT topic, so that a new subscription gets all of them.</summary>
internal sealed class MqttRetainedFlow() : MqttFlow("mqtt_retained", "Retained MQTT messages", FlowRoles.Reader)
{
    protected override Promise Promise => Promise.AtLeastOnce;

    public override bool OwnsMessages => true;

    protected override async Task WriteAsync(string body, CancellationToken cancellation)
    {
        var client = await ConnectAsync(cancellation);
        var topic = $"{Name}/{Recorder.IdsIn(body).Single()}";
        if (await client.PublishStringAsync(topic, body, Qos, retain: true, cancellation) is { IsSuccess: false } result)
        {
            throw new IOException($"Failed to publish: {result.ReasonCode}");
        }
    }

    protected override async Task ReadAsync(CancellationToken cancellation)
    {
        var client = await ConnectAsync(cancellation);
        foreach (var id in Recorder.Missing)
        {
            await client.SubscribeAsync($"{Name}/{id}", Qos, cancellation);
        }
    }
}

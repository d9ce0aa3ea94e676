using System.Security.Cryptography.X509Certificates;
using MQTTnet;
using MQTTnet.Protocol;

namespace ActorBroker.FaultHarness;

/// <summary>MQTT 5 publishers at QoS 1, and persistent sessions. A session subscribes only once, so the cluster must retain it.</summary>
internal sealed class MqttWorkload(SecuredCluster cluster) : NodeWorkload(cluster, "mqtt")
{
    private const MqttQualityOfServiceLevel Qos = MqttQualityOfServiceLevel.AtLeastOnce;

    private readonly MqttClientFactory factory = new();

    protected override Promise Promise => new() { Order = Order.Acknowledged, FlagsRepeats = true };

    public override async Task CreateAsync()
    {
        foreach (var node in Cluster.Nodes.Ids)
        {
            using var client = factory.CreateMqttClient();
            await ConnectAsync(client, "subscriber", node, CancellationToken.None);
            await client.SubscribeAsync($"drill/{node}", Qos);
            await client.DisconnectAsync(new MqttClientDisconnectOptions { SessionExpiryInterval = uint.MaxValue });
        }
    }

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        using var client = factory.CreateMqttClient();
        await ConnectAsync(client, "publisher", node, stop);
        await SendEachAsync(node, PublishAsync, stop);

        async Task PublishAsync(string id)
        {
            var result = await client.PublishStringAsync($"drill/{node}", id, Qos, cancellationToken: stop);
            if (!result.IsSuccess)
            {
                throw new IOException($"Failed to publish: {result.ReasonCode}");
            }
        }
    }

    protected override async Task ReceiveAsync(int node, CancellationToken stop)
    {
        using var client = factory.CreateMqttClient();
        client.ApplicationMessageReceivedAsync += delivery =>
        {
            History.Deliver(delivery.ApplicationMessage.ConvertPayloadToString(), delivery.ApplicationMessage.Dup);
            return Task.CompletedTask;
        };
        await ConnectAsync(client, "subscriber", node, stop);
        while (client.IsConnected)
        {
            await Task.Delay(Interval, stop);
        }
    }

    private async Task ConnectAsync(IMqttClient client, string role, int node, CancellationToken stop)
    {
        var options = new MqttClientOptionsBuilder()
            .WithTcpServer(Cluster.Nodes.HostOf(node), 8883)
            .WithTlsOptions(static tls => tls.UseTls().WithRevocationMode(X509RevocationMode.NoCheck))
            .WithCredentials(SecuredCluster.User, SecuredCluster.Password)
            .WithClientId($"{role}-{node}").WithCleanStart(false).WithSessionExpiryInterval(uint.MaxValue);
        var result = await client.ConnectAsync(options.Build(), stop);
        if (result.ResultCode != MqttClientConnectResultCode.Success)
        {
            throw new IOException($"Failed to connect: {result.ResultCode}");
        }
    }
}

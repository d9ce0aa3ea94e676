using System.Text;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using RabbitMQ.Client;

namespace ActorBroker.FaultHarness;

/// <summary>
/// The soak test's exclusive queues, STOMP transactions, and MQTT devices with wills and retained messages.
/// </summary>
internal sealed class MessagingLoads(SecuredCluster cluster)
{
    private const int Messages = 30;
    private const int Devices = 100;

    public Workload[] All =>
    [
        new RepeatedLoad("amqp-fanout", 4, FanOutAsync), new RepeatedLoad("stomp-transactions", 4, TransactAsync),
        new RepeatedLoad("mqtt-devices", 2, VisitAsync),
    ];

    private static HashSet<string> NewBodies() => [.. Enumerable.Range(0, Messages).Select(static _ => $"{Guid.NewGuid():N}")];

    /// <summary>Sends each message through an exchange to a durable and to an exclusive queue.</summary>
    private async Task FanOutAsync(RepeatedLoad load, CancellationToken stop)
    {
        const string exchange = "amq.fanout";
        await using var connection = await AmqpWorkload.ConnectAsync(cluster, RepeatedLoad.AnyNode, stop);
        var channel = await connection.CreateChannelAsync(AmqpWorkload.Confirms, stop);
        string[] queues =
        [
            await channel.QueueDeclareAsync("fanout", durable: true, exclusive: false, autoDelete: false, cancellationToken: stop),
            await channel.QueueDeclareAsync(cancellationToken: stop),
        ];
        await Task.WhenAll(queues.Select(queue => channel.QueueBindAsync(queue, exchange, "", cancellationToken: stop)));
        var bodies = NewBodies();
        var persistent = new BasicProperties { Persistent = true };
        foreach (var body in bodies)
        {
            await channel.BasicPublishAsync(exchange, "", mandatory: false, persistent, Encoding.UTF8.GetBytes(body), stop);
        }

        var missing = queues.SelectMany(_ => bodies, static (queue, body) => (queue, body)).ToHashSet();
        await AmqpWorkload.ConsumeAsync(channel, queues, async (queue, body, delivery) =>
        {
            await channel.BasicAckAsync(delivery.DeliveryTag, multiple: false, stop);
            missing.Remove((queue, body));
            await (missing.Count == 0 ? channel.BasicCancelAsync(delivery.ConsumerTag, cancellationToken: stop) : Task.CompletedTask);
        }, stop);
        RepeatedLoad.Require(missing.Count == 0, $"{missing.Count} confirmed messages have not arrived.");
    }

    private async Task TransactAsync(RepeatedLoad load, CancellationToken stop)
    {
        using var client = await StompWorkload.ConnectAsync(cluster, RepeatedLoad.AnyNode, stop);
        var missing = NewBodies();
        await client.SendAsync("BEGIN\ntransaction:1", "", stop);
        foreach (var body in missing)
        {
            await client.SendAsync("SEND\ndestination:/queue/texts\npersistent:true\ntransaction:1", body, stop);
        }

        await client.CallAsync("COMMIT\ntransaction:1", "", stop);
        await client.CallAsync("SUBSCRIBE\nid:1\ndestination:/queue/texts\nack:client-individual", "", stop);
        while (missing.Count > 0)
        {
            var message = await client.ReceiveAsync(stop);
            await client.SendAsync($"ACK\nid:{message["ack"]}", "", stop);
            missing.Remove(message.Body);
        }

        await client.CallAsync("DISCONNECT", "", stop);
    }

    /// <summary>
    /// A device resumes its persistent session, receives its own messages, and sometimes vanishes with a will.
    /// </summary>
    private async Task VisitAsync(RepeatedLoad load, CancellationToken stop)
    {
        var device = $"device-{Random.Shared.Next(Devices)}";
        var login = MqttConnection.WithWill(MqttConnection.Login(device, isPersistent: true), $"{device}/will", "gone", qos: 1);
        using var connection = await MqttConnection.OpenAsync(cluster, RepeatedLoad.AnyNode, login, isVersion5: false);
        await connection.SendAsync(MqttConnection.Subscription($"{device}/#", 2));
        var missing = NewBodies();
        foreach (var (index, body) in missing.Index())
        {
            var packetId = (ushort)Random.Shared.Next(1, ushort.MaxValue);
            await connection.SendAsync(MqttConnection.Message($"{device}/reading", body, 1 + (index % 2), packetId, retain: index == 0));
        }

        // Each message ends with a PUBACK or a PUBCOMP.
        for (var unfinished = Messages; unfinished > 0 || missing.Count > 0;)
        {
            var packet = await connection.ExpectAsync<MqttPacketWithIdentifier>();
            unfinished -= packet is MqttPubAckPacket or MqttPubCompPacket ? 1 : 0;
            missing.Remove(packet is MqttPublishPacket message ? MqttConnection.TextOf(message) : "");
            MqttPacketWithIdentifier? response = packet switch
            {
                MqttPublishPacket { QualityOfServiceLevel: MqttQualityOfServiceLevel.ExactlyOnce } => new MqttPubRecPacket(),
                MqttPublishPacket => new MqttPubAckPacket(),
                MqttPubRecPacket => new MqttPubRelPacket(),
                MqttPubRelPacket => new MqttPubCompPacket(),
                _ => null,
            };
            response?.PacketIdentifier = packet.PacketIdentifier;
            await (response is null ? Task.CompletedTask : connection.SendAsync(response));
        }

        await (Random.Shared.Next(5) > 0 ? connection.SendAsync(new MqttDisconnectPacket()) : Task.CompletedTask);
    }
}

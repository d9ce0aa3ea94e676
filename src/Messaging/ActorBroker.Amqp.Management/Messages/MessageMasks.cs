using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>Applies the console's masks for a queue's topic, and for the queues and topics that a message has passed through.</summary>
internal sealed class MessageMasks(IRecordMasks masks, QueueDefinition queue)
{
    private readonly Dictionary<string, RecordMasker> maskers = [];

    public async Task<QueueMessage> ApplyAsync(QueueMessage message, CancellationToken cancellation)
    {
        var topics = DeathHistory.Read(message).Select(static death => death["queue"]).OfType<string>().Append(queue.Name.Name)
            .Select(name => ResourceNames.OfQueue(queue.Name with { Name = name })).Concat(message.ViaTopics).Append(queue.Topic)
            .OfType<string>().Distinct().Where(topic => masks.Rules.Any(rule => rule.Concerns(topic))).ToList();
        if (topics is [])
        {
            return message;
        }

        var key = RawText.Encode(message.RoutingKey);
        var record = new ConsumeResult(new(topics[0], 0), 0, 0, key, message.Body, MessageEncoder.HeadersOf(message), -1);
        foreach (var topic in topics)
        {
            record = await (maskers.GetValueOrDefault(topic) ?? (maskers[topic] = masks.Open(topic)))(record, cancellation);
        }

        var masked = MessageDecoder.ToMessage(record.Key?.ToArray(), record.Value.GetValueOrDefault(), record.Headers, "");

        // These headers repeat the routing key.
        var headers = masked.Properties.Headers?.Without(DeathHistory.Header).Without("CC");
        return masked.RoutingKey == message.RoutingKey ? masked : masked with { Properties = masked.Properties with { Headers = headers } };
    }
}

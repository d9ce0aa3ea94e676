using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Queues;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>Applies the console's masks for a queue's topic, and for the queues and topics that a message has passed through.</summary>
internal sealed class MessageMasks(IRecordMasks masks, QueueDefinition queue, TopologyState state)
{
    private readonly Dictionary<string, RecordMasker> maskers = [];
    private readonly List<string> sources = FindSources(queue, state);

    public async Task<QueueMessage> ApplyAsync(QueueMessage message, CancellationToken cancellation)
    {
        var topics = DeathHistory.Read(message).Select(static death => death["queue"]).OfType<string>().Append(queue.Name.Name)
            .Select(name => ResourceNames.OfQueue(queue.Name with { Name = name }))
            .Concat(message.ViaTopics).Concat(sources).Append(queue.Topic)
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

    /// <summary>Returns the topics of the Service Bus entities whose messages can reach a queue. A message does not record them.</summary>
    private static List<string> FindSources(QueueDefinition queue, TopologyState state)
    {
        var senders = (from sender in state.Queues.Values
                       from next in QueueInventory.DestinationsOf(state, sender)
                       select (next.Id, Sender: sender)).ToLookup(static edge => edge.Id, static edge => edge.Sender);
        (List<QueueDefinition> found, HashSet<Guid> seen) = ([queue], [queue.Id]);
        for (var index = 0; index < found.Count; index++)
        {
            found.AddRange(senders[found[index].Id].Where(sender => seen.Add(sender.Id)));
        }

        return [.. found.Skip(1).Select(static sender => sender.Topic!)];
    }
}

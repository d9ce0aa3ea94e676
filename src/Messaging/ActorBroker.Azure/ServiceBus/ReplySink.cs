using ActorBroker.Azure.Nodes;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Messages;
using ActorBroker.Services.Runtime.State;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Sends to one key of a Kafka topic, which is how a Service Bus client reaches an MQTT topic.</summary>
internal sealed class ReplySink(LinkUser user, TopicAddress address) : MessageSink
{
    private readonly SessionPublisher publisher = user.Session.CreatePublisher();

    public override int MaxMessageBytes => user.Context.Options.Queues.MaxMessageBytes;

    public override void Check()
    {
        user.Caller.Demand(AclOperation.Write, AclResourceType.Topic, address.Topic);
        if (user.Context.FindTopic(address.Topic) is null && user.Context.Node.Health.IsReady)
        {
            throw QueueException.NoEntity($"{address}");
        }
    }

    public override void Send(IReadOnlyList<QueueMessage> messages, IIncomingDelivery delivery)
    {
        if (messages.Any(static message => message.Properties.ScheduledMs is not null))
        {
            throw new QueueException(QueueError.NotAllowed, $"Messages can be scheduled only in a Service Bus entity, not in '{address}'.");
        }

        var probe = new QueueMessage(address.Exchange, "", MessageProperties.None, default);
        var route = publisher.Route(ref probe);
        var result = new TransferResult(delivery, messages.Count);
        foreach (var message in messages)
        {
            publisher.Publish(route, message with { RoutingKey = address.Key }, result.ForMessage());
        }
    }

    public override void Flush() => publisher.Flush();
}

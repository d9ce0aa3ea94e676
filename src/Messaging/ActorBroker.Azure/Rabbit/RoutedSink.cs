using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.ServiceBus;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime.Messages;
using ActorBroker.Services.Runtime.State;
using Amqp.Framing;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Publishes to an exchange, or through the default exchange, as the publishers of AMQP 0-9-1 and STOMP do.</summary>
internal sealed class RoutedSink(LinkUser user, RabbitAddress address, BusConnection bus) : MessageSink
{
    private readonly TopicAddress? topic = address.Queue is { } name ? TopicAddress.Parse(name) : null;
    private Task waiting = Task.CompletedTask;
    private bool hasFoundQueue;

    /// <summary>Gets whether the queue exists for this link, and is deleted with it.</summary>
    public bool IsDynamic { get; init; }

    public override int MaxMessageBytes { get; } = Math.Min(
        user.Context.Options.Queues.MaxMessageBytes, (address.Queue is null ? null : user.Tier?.MaxMessageBytes(null)) ?? int.MaxValue);

    public override bool IsIdle => waiting.IsCompleted;

    protected override string DefaultKey => address.Queue ?? "";

    protected override bool KeepsTexts => true;

    protected override bool SupportsTransactions => true;

    private EntityName NameOf(string name) => new(user.Session.VirtualHost, name);

    public override void Describe(Target target)
    {
        if (IsDynamic)
        {
            target.Address = MessageConversions.AddressOf(address.Queue!);
            target.Dynamic = true;
        }
    }

    public override void Check()
    {
        var state = user.Queues.Topology.State;
        var permissions = user.Session.Permissions;
        if (address.Exchange is not "")
        {
            permissions.DemandExchange(AclOperation.Write, NameOf(address.Exchange));
            if (state.FindExchange(NameOf(address.Exchange)) is null)
            {
                throw QueueException.NoExchange(NameOf(address.Exchange));
            }
        }
        else if (address.Queue is not { } name || MessageRouter.IsReplyAddress(name))
        {
            permissions.DemandDefaultExchange(user.Session.VirtualHost);
        }
        else if (state.Queues.GetValueOrDefault(NameOf(name)) is { } queue)
        {
            permissions.DemandDefaultRoute(user.Session.VirtualHost, [queue]);
            hasFoundQueue = true;
        }
        else if (topic is not null)
        {
            user.Caller.Demand(AclOperation.Write, AclResourceType.Topic, topic.Topic);
            if (user.Context.FindTopic(topic.Topic) is null && user.Context.Node.Health.IsReady)
            {
                throw QueueException.NoEntity(name);
            }
        }
        else
        {
            permissions.DemandQueue(AclOperation.Write, NameOf(name));
            throw Missing(name);
        }
    }

    public override void Send(IReadOnlyList<QueueMessage> messages, IIncomingDelivery delivery)
    {
        if (messages.Any(static message => message.Properties.ScheduledMs is not null) || (messages.Count > 1 && address.Queue is null))
        {
            throw new QueueException(QueueError.NotAllowed, address.Queue is { } name
                ? $"Messages can be scheduled only in a Service Bus entity, not in '{name}'."
                : "An exchange accepts neither batches nor scheduled messages.");
        }

        user.Tier?.CheckMessages(null, address.Queue is null ? [] : messages);
        var converted = new QueueMessage[messages.Count];
        for (var index = 0; index < converted.Length; index++)
        {
            converted[index] = Convert(messages[index]);
            user.ProduceQuota.Add(messages[index].Footprint - QueueMessage.OverheadBytes);
        }

        if (delivery.TransactionId is { } transaction)
        {
            Enlist(converted, delivery, transaction);
        }
        else if (user.Queues.Topology.IsCurrent && waiting.IsCompleted)
        {
            Publish(converted, delivery);
        }
        else
        {
            waiting = PublishLaterAsync(waiting, converted, delivery);
        }
    }

    public override void Flush() => user.Publisher.Flush();

    public override Task CloseAsync() => IsDynamic ? user.Session.DeleteQueueAsync(address.Queue!) : Task.CompletedTask;

    private Exception Missing(string name) => address.IsQueuePath && hasFoundQueue
        ? new ConditionException(Conditions.ResourceDeleted, $"The queue '{name}' has been deleted.")
        : QueueException.NoEntity(name);

    private QueueMessage Convert(QueueMessage sent)
    {
        try
        {
            // A key or a token covers only its own paths, so its holder must not name further queues.
            var message = SenderFields.Import(sent, allowsCopies: user.Caller.Admission is null);
            if (topic is not null)
            {
                // Kafka's and MQTT's clients get the ids as they were sent, without RabbitMQ's prefix for a UUID.
                var (id, correlation) = (sent.Properties.MessageId, sent.Properties.CorrelationId);
                message = message with { Properties = message.Properties with { MessageId = id, CorrelationId = correlation } };
            }

            return user.Publisher.FindForgery(message.Properties) is { } forgery
                ? throw new ConditionException(Conditions.Unauthorized, forgery, 401)
                : message;
        }
        catch (QueueException error)
        {
            throw new ConditionException(Conditions.InvalidField, error.Message);
        }
    }

    /// <summary>After a pause, the node may have missed a binding, and must read the definitions before it routes.</summary>
    private async Task PublishLaterAsync(Task previous, QueueMessage[] messages, IIncomingDelivery delivery)
    {
        await previous;
        try
        {
            await user.Queues.Topology.GetCurrentAsync();
            Publish(messages, delivery);
            Flush();
        }
        catch (Exception error)
        {
            delivery.Complete(error);
        }
    }

    /// <summary>Routes all messages before it publishes any, so that an invalid one rejects its whole batch.</summary>
    private void Publish(QueueMessage[] messages, IIncomingDelivery delivery)
    {
        var routes = new MessageRoute[messages.Length];
        for (var index = 0; index < messages.Length; index++)
        {
            routes[index] = Route(ref messages[index]);
        }

        if (Array.Exists(routes, static route => route is { Count: 0, MissesOwnTopic: false }))
        {
            if (address.Queue is { } name)
            {
                throw Missing(name);
            }

            user.Queues.CountUnroutable();
            delivery.Settle(new Released());
            return;
        }

        var result = new TransferResult(delivery, messages.Length);
        for (var index = 0; index < messages.Length; index++)
        {
            user.Publisher.Publish(routes[index], messages[index], result.ForMessage());
        }
    }

    private MessageRoute Route(ref QueueMessage message)
    {
        var partitionKey = message.RoutingKey;
        var key = address.Key ?? message.Properties.Subject ?? "";
        if (topic is null && !MessageConversions.IsShort(key))
        {
            throw new ConditionException(Conditions.InvalidField, $"A routing key can have at most {MessageDecoder.MaxShortBytes} bytes.");
        }

        message = message with { Exchange = address.Exchange, RoutingKey = key };
        var route = user.Publisher.Route(ref message);

        // The partition key becomes the record's key.
        message = partitionKey is "" || address.Queue is null || topic is not null ? message : message with { RoutingKey = partitionKey };
        return route;
    }

    private void Enlist(QueueMessage[] messages, IIncomingDelivery delivery, byte[] transaction)
    {
        var queue = address.Queue is { } name && user.Session.VirtualHost == VirtualHostDefinition.Default
            ? user.Queues.Topology.State.Queues.GetValueOrDefault(NameOf(name))
            : null;
        var entity = queue is { Connection: null }
            ? new EntityHandle(user.Queues, user.Session.Permissions, queue)
            : throw ConditionException.Unsupported("A transaction can send only to Service Bus entities, and to queues beside them.");
        _ = delivery.CompleteAfterAsync(bus.Transactions.RunAsync(transaction, (entity, messages.Length), !delivery.IsSettled, work =>
        {
            work.Send(entity, messages);
            return Task.CompletedTask;
        }));
    }
}

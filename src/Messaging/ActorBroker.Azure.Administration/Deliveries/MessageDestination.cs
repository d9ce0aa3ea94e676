using ActorBroker.Azure.Administration.Sending;
using ActorBroker.Azure.Hubs;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Sends the events of one subscription to a queue, a Service Bus topic or a hub, as the user that declared it.</summary>
internal sealed class MessageDestination(QueueService queues, BusEntity subscription) : IEventDestination
{
    private readonly GridSettings settings = subscription.Grid!;
    private readonly string name = GridSettings.NamesOf(subscription).Subscription!.ToUpperInvariant();

    /// <summary>Null if the node has declared the subscription.</summary>
    private readonly Caller? creator = queues.Topology.Access.Resolve(subscription.Forwarder) is { IsNode: false } user
        ? queues.Context.CreateCaller(user.ToIdentity(), null)
        : null;

    private Caller Caller => creator ?? queues.Context.Self;

    /// <summary>Returns whether a destination stores Event Grid's own events, which could then circle forever.</summary>
    public static bool IsLoop(GridSettings settings, TopologyState state) => settings.Destination == GridDestination.EventHub
        ? state.QueuesByTopic.GetValueOrDefault(settings.Target.ToLowerInvariant()) is not null
            && settings.Target.Contains(GridSettings.TopicSuffix, StringComparison.OrdinalIgnoreCase)
        : settings.Destination == GridDestination.ServiceBus && state.FindEntity(settings.Target)?.Bus?.Grid is not null;

    public async Task<DeliveryFailure?> SendAsync(OutgoingEvent outgoing, CancellationToken cancellation)
    {
        try
        {
            if (IsLoop(settings, queues.Topology.State))
            {
                throw QueueException.Invalid("It belongs to Event Grid itself.");
            }

            if (settings.Destination == GridDestination.EventHub)
            {
                await HubSender.SendAsync(queues.Context, Caller, settings.Target, null, [ToMessage(outgoing)], cancellation);
            }
            else
            {
                var target = await new EntityDirectory(queues, Caller).OpenAsync(settings.Target, AclOperation.Write);
                await EntitySender.SendAsync(
                    queues, Caller, target ?? throw QueueException.NoEntity(settings.Target), [ToMessage(outgoing)]);
            }

            return null;
        }
        catch (Exception error) when (error is ServiceException or KafkaException)
        {
            var isFinal = error is QueueException { Kind: QueueError.PreconditionFailed or QueueError.NotAllowed or QueueError.TooLarge }
                or KafkaException { Error: ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord };
            var outcome = isFinal ? "BadRequest" : error is QueueException { Kind: QueueError.NotFound } ? "NotFound" : "Busy";
            return new(outcome, error.Message.TrimEnd('.')) { IsFinal = isFinal, IsOutage = !isFinal };
        }
    }

    public ValueTask DisposeAsync() => creator?.DisposeAsync() ?? default;

    /// <summary>As on Azure, a hub gets an array, and Service Bus the event itself.</summary>
    private QueueMessage ToMessage(OutgoingEvent outgoing)
    {
        var isHub = settings.Destination == GridDestination.EventHub;
        var properties = outgoing.ListProperties(settings.Properties)
            .ToLookup(one => isHub ? BrokerProperties.IsPartitionKey(one.Key) : BrokerProperties.IsSettable(one.Key));
        var fields = outgoing.ListHeaders(name).Concat(properties[false])
            .Select(static one => KeyValuePair.Create(one.Key, (object?)one.Value));
        var message = new QueueMessage("", "", MessageProperties.None, isHub ? outgoing.ToArray() : outgoing.Json)
        {
            Properties = new()
            {
                MessageId = outgoing.Delivery.Message.Properties.MessageId,
                ContentType = outgoing.Schema != GridSchema.CloudEvents ? "application/json"
                    : isHub ? "application/cloudevents-batch+json" : OutgoingEvent.CloudEventType,
                Headers = new([.. fields]),
            },
        };
        return properties[true].Aggregate(message, static (all, one) => BrokerProperties.Set(all, one.Key, one.Value));
    }
}

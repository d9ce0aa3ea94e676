using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.ServiceBus;
using ActorBroker.Azure.Wire;
using ActorBroker.Model;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Amqp.Framing;
using Amqp.Transactions;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Receives from an ordinary queue, as the consumers of AMQP 0-9-1 and STOMP do. Unsettled messages return at the end.</summary>
internal sealed class QueueSource(LinkUser user, QueueReceiver receiver, ISourceLink link, ConnectionErrors errors, ClientSdk sdk)
    : ReceiverSource(user, receiver, link)
{
    /// <summary>The lock time for Azure's SDKs, which renew a lock that has none.</summary>
    private const long NominalLockMs = 86_400_000;

    private readonly List<(IOutgoingDelivery Delivery, DeliveryState Outcome)> reported = [];
    private Settlement current;

    /// <summary>Gets whether the queue was created for a dynamic source, so that the client must learn its address.</summary>
    public bool IsDynamic { get; init; }

    /// <summary>Gets whether the client expects locks, as Azure's SDKs do.</summary>
    private bool SettlesSecond => Link.Request.RcvSettleMode == ReceiverSettleMode.Second && (sdk != ClientSdk.Generic || !IsPreSettled);

    /// <summary>Gets how a message returns that has not failed. RabbitMQ 4.2 counts every return against a delivery limit.</summary>
    private Settlement Unfailed => !SettlesSecond && User.Queues.Topology.State.SettingsOf(Queue).HasExplicitDeliveryLimit
        ? Settlement.Requeue
        : Settlement.Restore;

    public async Task<LinkSource> OpenAsync()
    {
        var source = (Source)Link.Request.Source;
        CheckDistribution(source);
        var arguments = ReceiverArguments.Of(source, Link.Request.Properties);
        try
        {
            await SubscribeAsync(ConsumerArguments.TraitsOf(arguments, Queue, IsPreSettled, User.Context.Time.NowMs()), arguments);
            return this;
        }
        catch (QueueException error) when (error.Kind == QueueError.PreconditionFailed)
        {
            throw new ConditionException(Conditions.InvalidField, error.Message);
        }
    }

    public override void Describe(Attach response, Source source)
    {
        // Every filter that was accepted is in effect.
        source.FilterSet = ((Source)Link.Request.Source).FilterSet;
        if (IsDynamic)
        {
            source.Address = MessageConversions.AddressOf(Queue.Name.Name);
            source.Dynamic = true;
        }
    }

    public override void Settle(IOutgoingDelivery delivery, DeliveryState? outcome, bool isSettled)
    {
        // For Azure's SDKs, undeliverable-here defers the message, which must not be dropped then.
        var isUnsupported = outcome is TransactionalState
            || (SettlesSecond && outcome is Modified { UndeliverableHere: true } or Modified { MessageAnnotations.Count: > 0 });
        if (isUnsupported)
        {
            var error = ConditionException.Unsupported(
                $"Transactions, deferral and changed properties need a Service Bus entity, not the {Queue.Name.AsQueue}.");
            Refuse(delivery, error, isSettled);
            return;
        }

        var settlement = outcome switch
        {
            Accepted => Settlement.Acknowledge,
            Rejected or Modified { UndeliverableHere: true } => Settlement.Reject,
            Released => Unfailed,

            // Azure's SDKs abandon a message without this flag, and expect the delivery to count.
            Modified { DeliveryFailed: false } when !SettlesSecond => Unfailed,
            _ => Settlement.Requeue,
        };
        if (outcome is Modified { MessageAnnotations.Count: > 0 } modified)
        {
            Annotate(delivery, modified, settlement, isSettled);
        }
        else if (isSettled)
        {
            FlushReported();
            Consumer.Settle((QueueDelivery)delivery.State, settlement);
        }
        else
        {
            if (settlement != current)
            {
                FlushReported();
                current = settlement;
            }

            reported.Add((delivery, EntitySource.EchoOf(outcome)));
        }
    }

    protected override int Send(in QueueDelivery delivery)
    {
        var followsRabbitMq = sdk == ClientSdk.Generic;
        var message = delivery.Message;
        var properties = followsRabbitMq ? Consumer.PropertiesOf(delivery) : message.Properties;
        var stamp = new DeliveryStamp
        {
            FollowsRabbitMq = followsRabbitMq,
            DeliveryCount = delivery.Note.Returns,
            IsRedelivered = delivery.IsRedelivered || (!message.IsRepublished && properties.Headers?[DeathHistory.Header] is not null),
            DefaultKey = Queue.Name.Name,
            Sequence = SettlesSecond ? delivery.Note.Offset + 1 : null,
            LockedUntilMs = SettlesSecond ? AdvancedClock.ToClientMs(User.Context.Time, User.Queues.Shared.NowMs) + NominalLockMs : null,
        };
        return Link.Send(
            ReferenceEquals(properties, message.Properties) ? message : message with { Properties = properties }, stamp,
            state: IsPreSettled ? null : Queues.SessionConsumer.WithoutMessage(delivery));
    }

    protected override void FlushSettlements()
    {
        Consumer.SendSettlements();
        FlushReported();
    }

    protected override void Return(QueueDelivery[] deliveries)
    {
        Array.ForEach(deliveries, delivery => Consumer.Settle(delivery, Settlement.Restore));
        Consumer.SendSettlements();
    }

    private void Refuse(IOutgoingDelivery delivery, ConditionException error, bool isSettled)
    {
        delivery.Report(errors.Reject(error));
        Return([(QueueDelivery)delivery.State]);
        if (isSettled)
        {
            Link.Fail(error);
        }
    }

    private void Annotate(IOutgoingDelivery delivery, Modified outcome, Settlement settlement, bool isSettled)
    {
        try
        {
            // The names of other annotations are reserved (AMQP 1.0, 3.2.10).
            var fields = FieldValues.ReadTable(outcome.MessageAnnotations)!.Fields
                .Where(static field => HeaderConversions.IsExtension(field.Key));
            var annotations = SenderFields.Expand(new([.. fields]));
            FlushReported();
            Track(SettleAsync([(delivery, EntitySource.EchoOf(outcome))], settlement, annotations.Count > 0 ? annotations : null));
        }
        catch (ConditionException error)
        {
            Refuse(delivery, error, isSettled);
        }
    }

    private void FlushReported()
    {
        if (reported.Count > 0)
        {
            Track(SettleAsync([.. reported], current, null));
            reported.Clear();
        }
    }

    private async Task SettleAsync(
        (IOutgoingDelivery Delivery, DeliveryState Outcome)[] settled, Settlement settlement, FieldTable? annotations)
    {
        var deliveries = Array.ConvertAll(settled, static one => (QueueDelivery)one.Delivery.State);
        var failure = await Consumer.SettleAsync(deliveries, settlement, annotations)
            ? null
            : errors.Reject(new QueueException(QueueError.MessageLockLost, "The queue has moved, and may deliver the message again."));
        Array.ForEach(settled, one => one.Delivery.Report(failure ?? one.Outcome));
    }
}

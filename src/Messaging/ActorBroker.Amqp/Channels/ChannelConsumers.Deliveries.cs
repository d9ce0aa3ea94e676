using ActorBroker.Amqp.Wire;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

internal sealed partial class ChannelConsumers
{
    /// <summary>How often a consumer's permission is checked while it receives messages, and while it is idle.</summary>
    private const int BusyCheckMs = 1000, IdleCheckMs = 10_000;

    private readonly DeliveryLedger ledger = new();
    private readonly List<ChannelConsumer> changedConsumers = [];
    private readonly SharedPrefetch shared = new(channel);

    private int prefetch;
    private bool isGlobal;

    /// <summary>Has a consumer's settlements and credit sent at the end of this turn.</summary>
    public void Schedule(ChannelConsumer consumer)
    {
        if (!consumer.IsScheduled)
        {
            consumer.IsScheduled = true;
            changedConsumers.Add(consumer);
            channel.Schedule();
        }
    }

    public void OnDeliveries(ChannelConsumer consumer, QueueDelivery[] deliveries)
    {
        var nowMs = services.NowMs;
        if (consumer is { SharesPrefetch: false, Unsettled: 0 } && deliveries is [var first, ..])
        {
            consumer.SharesPrefetch = SharedPrefetch.IsCeleryTask(first.Message);
        }

        consumer.OnReceived(deliveries.Length);
        CheckPermission(consumer, nowMs, BusyCheckMs);

        // The queue has already deleted the messages of an automatic acknowledgement, so they are sent while that is possible.
        if (consumer.IsAutoAck ? channel.IsReleased : !channel.IsOpen)
        {
            return;
        }

        var (start, credit) = (output.Position, 0L);
        foreach (ref readonly var delivery in deliveries.AsSpan())
        {
            if (consumer.IsAutoAck || (consumer.IsActive && (shared.MayDeliver || !consumer.SharesPrefetch)))
            {
                Deliver(consumer, delivery, nowMs);
                credit += delivery.Note.Bytes;
            }
            else if (consumer.IsActive)
            {
                shared.Hold(consumer, delivery, nowMs);
            }
            else
            {
                consumer.Settle(delivery, Settlement.Unseen);
            }
        }

        services.TrackDeliveries(start, consumer, credit);
        channel.MarkActive();
        if (shared.Limit > 0)
        {
            channel.Schedule();
        }
    }

    private void Deliver(ChannelConsumer consumer, in QueueDelivery delivery, long nowMs)
    {
        var tag = ledger.NextTag();
        WriteDeliver(consumer.Subscription!.Tag, tag, delivery.IsRedelivered, delivery.Message);
        WriteContent(consumer, delivery);
        if (!consumer.IsAutoAck)
        {
            shared.Unsettled += consumer.SharesPrefetch ? 1 : 0;
            Track(tag, consumer, delivery, nowMs);
        }
    }

    private void Track(ulong tag, ChannelConsumer consumer, in QueueDelivery delivery, long nowMs) =>
        ledger.Add(new(tag, consumer, SessionConsumer.WithoutMessage(delivery), nowMs));

    private void WriteDeliver(string consumerTag, ulong tag, bool isRedelivered, QueueMessage message) =>
        output.Method(number, MethodId.BasicDeliver).ShortString(consumerTag).UInt64(tag).Flag(isRedelivered)
            .ShortString(message.Exchange).ShortString(message.RoutingKey).End();

    private void WriteContent(ChannelConsumer consumer, in QueueDelivery delivery)
    {
        var properties = consumer.PropertiesOf(delivery);
        properties = consumer.Kind.HasBusOperations ? properties : FieldConversions.ToAmqp091(properties);
        services.WriteContent(number, properties, delivery.Message.Body.Span);
    }

    public void Settle(SettleMethod method)
    {
        var outcome = method.Id == MethodId.BasicAck ? Settlement.Acknowledge : method.Requeues ? Settlement.Requeue : Settlement.Reject;
        if (channel.Publisher.PendingSettlements is { } pending)
        {
            ledger.Remove(
                method.DeliveryTag, method.IsMultiple, (Settlements: pending, Outcome: outcome),
                static (state, open) => state.Settlements.Add((open, state.Outcome)));
        }
        else
        {
            Settle(method.DeliveryTag, method.IsMultiple, outcome);
        }
    }

    private void Settle(ulong tag, bool isMultiple, Settlement outcome) =>
        ledger.Remove(tag, isMultiple, (Owner: this, Outcome: outcome), static (state, open) =>
        {
            state.Owner.shared.Unsettled -= open.Consumer.SharesPrefetch ? 1 : 0;
            open.Consumer.Settle(open.Delivery, state.Outcome);
        });

    /// <summary>Reopens a delivery whose settlement has been rolled back.</summary>
    public void Restore(in OpenDelivery delivery) => ledger.Add(delivery);

    /// <summary>Returns the credit of a delivery that a transaction has settled.</summary>
    public void OnCommitted(ChannelConsumer consumer)
    {
        shared.Unsettled -= consumer.SharesPrefetch ? 1 : 0;
        consumer.Unsettled--;
        Schedule(consumer);
    }

    public void Recover(BasicRecover method)
    {
        if (!method.Requeues)
        {
            throw new AmqpException(ReplyCode.NotImplemented, "requeue=false");
        }

        Settle(0, isMultiple: true, Settlement.Requeue);
        channel.Reply(method, MethodId.BasicRecoverOk)?.End();
    }

    /// <summary>As in RabbitMQ, a limit per consumer applies to later consumers, and removes the global limit.</summary>
    public void SetPrefetch(BasicQos method)
    {
        if (method.PrefetchBytes != 0)
        {
            throw new AmqpException(ReplyCode.NotImplemented, $"prefetch_size!=0 ({method.PrefetchBytes})");
        }

        isGlobal = method.IsGlobal && method.Prefetch > 0;
        prefetch = method.IsGlobal ? prefetch : method.Prefetch;
        shared.Limit = method.IsGlobal || (services.Owner.AdjustsPrefetch && services.Options.SharePyAmqpPrefetch) ? method.Prefetch : 0;
        if (!method.IsGlobal && services.Owner.AdjustsPrefetch)
        {
            foreach (var consumer in consumers.Values)
            {
                consumer.SetPrefetch(PrefetchOf(consumer.Receiver.Queue, consumer.IsAutoAck));
            }
        }

        output.Method(number, MethodId.BasicQosOk).End();
        ScheduleAllConsumers();
    }

    private void ScheduleAllConsumers()
    {
        foreach (var consumer in consumers.Values)
        {
            Schedule(consumer);
        }
    }

    public void SendSettlements() => changedConsumers.ForEach(static consumer => consumer.SendSettlements());

    public void Flush()
    {
        while (channel.IsOpen && shared.TryTake(out var next))
        {
            var start = output.Position;
            Deliver(next.Consumer, next.Delivery, services.NowMs);
            services.TrackDeliveries(start, next.Consumer, next.Delivery.Note.Bytes);
        }

        if (shared.Limit > 0)
        {
            ScheduleAllConsumers();
        }

        if (channel.IsOpen && !channel.IsLeaving)
        {
            shared.StartTurn(services.FetchQuota.IsThrottled);
        }

        foreach (var consumer in changedConsumers)
        {
            consumer.IsScheduled = false;
            if (consumer is { IsGranting: true, IsDraining: false } && channel.IsOpen && !channel.IsLeaving)
            {
                var limit = consumer is { SharesPrefetch: true, IsAutoAck: false } ? shared.Offer : SessionConsumer.Unlimited;
                consumer.Grant(limit, services.FetchQuota.IsThrottled);
                continue;
            }

            consumer.SendSettlements();
            if (consumer is { IsActive: false, Unsettled: 0 })
            {
                CloseReceiver(consumer);
            }
        }

        changedConsumers.Clear();
    }

    public void CheckDeadlines(long nowMs)
    {
        if (holders.Count == 0)
        {
            return;
        }

        shared.Tick(nowMs);
        var ageMs = ledger.Count == 0 ? 0 : nowMs - ledger.FindOldestMs();
        if (ageMs > 0 && holders.Any(consumer => consumer.Unsettled > 0 && IsOverdue(consumer, ageMs))
            && ledger.All.FirstOrDefault(open => IsOverdue(open.Consumer, nowMs - open.SentMs)).Consumer is { } late)
        {
            channel.Fail(
                AmqpException.Invalid($"delivery acknowledgement on channel {number} timed out. Timeout value used: {late.TimeoutMs} ms. "
                + "Set amqp.consumer-timeout or the queue's x-consumer-timeout to change it"), 0);
        }

        foreach (var consumer in consumers.Values.ToList())
        {
            CheckPermission(consumer, nowMs, IdleCheckMs);
            consumer.Tick();
            if (consumer.HasBytesToGrant)
            {
                Schedule(consumer);
            }
        }

        static bool IsOverdue(ChannelConsumer consumer, long ageMs) => consumer.TimeoutMs is > 0 and var limit && ageMs > limit;
    }

    private void CheckPermission(ChannelConsumer consumer, long nowMs, int intervalMs)
    {
        if (nowMs - consumer.CheckedMs < intervalMs || !channel.IsOpen || services.Queues.Context.Stopping.IsCancellationRequested)
        {
            return;
        }

        try
        {
            consumer.CheckedMs = nowMs;
            consumer.CheckPermission();
        }
        catch (QueueException error)
        {
            channel.Fail(error, MethodId.BasicConsume);
        }
    }

    public void TrimExcess()
    {
        ledger.TrimExcess();
        shared.TrimExcess();
        foreach (var consumer in holders)
        {
            consumer.TrimExcess();
        }
    }
}

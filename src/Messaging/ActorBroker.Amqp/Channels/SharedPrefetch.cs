using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Channels;

/// <summary>A prefetch limit that all consumers of a channel share. Use it only in the connection's mailbox.</summary>
/// <remarks>
/// Each queue is offered all the free credit, so together they can send too much. A surplus that the client does not take soon returns to
/// its queues unseen. Those queues then get the credit in turn, so that the quickest one cannot starve them.
/// </remarks>
internal sealed class SharedPrefetch(AmqpChannel channel)
{
    private const int MaxHoldMs = 100;

    private readonly Queue<(ChannelConsumer Consumer, QueueDelivery Delivery, long ArrivedMs)> surplus = [];
    private readonly Queue<ChannelConsumer> turns = [];
    private ChannelConsumer? current;

    /// <summary>Gets or sets the limit; 0 for none.</summary>
    public int Limit { get; set; }

    /// <summary>Gets or sets the number of deliveries that count against the limit.</summary>
    public int Unsettled { get; set; }

    public bool MayDeliver => surplus.Count == 0 && Free > 0;

    /// <summary>Gets the credit that each consumer may have.</summary>
    public long Offer => Limit > 0 && (turns.Count > 0 || current is not null) ? 0 : Free;

    private long Free => Limit > 0 ? Math.Max(0, Limit - Unsettled) : ChannelConsumer.Unlimited;

    public static bool IsCeleryTask(QueueMessage message) =>
        message.Properties.Headers is { } headers && headers["task"] is string && headers["lang"] is string;

    public void Hold(ChannelConsumer consumer, in QueueDelivery delivery, long nowMs) => surplus.Enqueue((consumer, delivery, nowMs));

    public bool TryTake(out (ChannelConsumer Consumer, QueueDelivery Delivery, long ArrivedMs) next)
    {
        next = default;
        return Free > 0 && surplus.TryDequeue(out next);
    }

    /// <summary>Gives a share of the free credit to the next queue whose messages were returned.</summary>
    public void StartTurn(bool isThrottled)
    {
        while (current is null && Limit > 0 && Free > 0 && turns.TryDequeue(out var next))
        {
            if (next is { IsGranting: true, IsDraining: false })
            {
                current = next;
                next.Grant(Math.Max(1, Free / (turns.Count + 1)), isThrottled);
                _ = RecallAsync(next);
            }
        }
    }

    public void Tick(long nowMs)
    {
        if (current is not null)
        {
            // A queue that does not respond must not hold up the others.
            current = null;
            channel.Schedule();
        }

        if (surplus.TryPeek(out var oldest) && nowMs - oldest.ArrivedMs >= MaxHoldMs)
        {
            var owners = surplus.Select(static held => held.Consumer).Distinct()
                .Where(static consumer => consumer is { IsGranting: true, IsDraining: false, Kind.KeepsConsumedMessages: false });
            owners.ToList().ForEach(consumer => _ = RecallAsync(consumer));
        }
    }

    /// <summary>Returns the surplus of a consumer, or of all consumers, and whether there was any.</summary>
    public bool Return(ChannelConsumer? owner)
    {
        var before = surplus.Count;
        for (var count = before; count > 0; count--)
        {
            var next = surplus.Dequeue();
            if (owner is null || next.Consumer == owner)
            {
                next.Consumer.Settle(next.Delivery, Settlement.Unseen);
                next.Consumer.OnSent(next.Delivery.Note.Bytes);
            }
            else
            {
                surplus.Enqueue(next);
            }
        }

        return surplus.Count < before;
    }

    public void TrimExcess() => surplus.TrimExcess();

    /// <summary>The drain comes first, so that no delivery in flight overtakes the returned ones.</summary>
    private async Task RecallAsync(ChannelConsumer consumer)
    {
        await consumer.DrainAsync();
        current = current == consumer ? null : current;
        if (Return(consumer))
        {
            turns.Enqueue(consumer);
        }

        channel.Consumers.Schedule(consumer);
    }
}

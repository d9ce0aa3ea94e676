using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Clients;

namespace ActorBroker.Amqp.Channels;

internal readonly record struct OpenDelivery(ulong Tag, ChannelConsumer Consumer, QueueDelivery Delivery, long SentMs);

/// <summary>The deliveries of a channel that the client has not settled, by delivery tag.</summary>
internal sealed class DeliveryLedger
{
    private readonly Dictionary<ulong, OpenDelivery> open = [];
    private ulong lastTag;

    /// <summary>No open delivery has a lower tag.</summary>
    private ulong lowestTag = 1;

    public int Count => open.Count;

    public IEnumerable<OpenDelivery> All => open.Values;

    public ulong NextTag() => ++lastTag;

    public void Add(in OpenDelivery delivery)
    {
        lowestTag = open.Count == 0 ? delivery.Tag : Math.Min(lowestTag, delivery.Tag);
        open.Add(delivery.Tag, delivery);
    }

    /// <summary>Returns the time of the oldest delivery. The ledger must not be empty.</summary>
    public long FindOldestMs()
    {
        if (!open.ContainsKey(lowestTag))
        {
            lowestTag = open.Keys.Min();
        }

        return open[lowestTag].SentMs;
    }

    /// <summary>Removes a delivery, or all up to it in their order. Tag 0 then stands for all.</summary>
    /// <exception cref="AmqpException">The tag is not open.</exception>
    public void Remove<TState>(ulong tag, bool isMultiple, TState state, Action<TState, OpenDelivery> removed)
    {
        if (!isMultiple && open.Remove(tag, out var single))
        {
            removed(state, single);
            return;
        }

        if (!isMultiple || (tag != 0 && !open.ContainsKey(tag)))
        {
            throw AmqpException.Invalid($"unknown delivery tag {tag}");
        }

        var last = tag == 0 ? lastTag : tag;
        if (last > lowestTag + (4UL * (ulong)open.Count))
        {
            // Most tags of the range are settled already.
            foreach (var key in open.Keys.Where(key => key <= last).Order().ToList())
            {
                open.Remove(key, out var delivery);
                removed(state, delivery);
            }

            lowestTag = last + 1;
        }

        for (; lowestTag <= last; lowestTag++)
        {
            if (open.Remove(lowestTag, out var delivery))
            {
                removed(state, delivery);
            }
        }
    }

    public void Clear() => open.Clear();

    public void TrimExcess() => open.TrimExcess();
}

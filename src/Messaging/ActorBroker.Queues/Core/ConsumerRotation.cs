using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Core;

/// <param name="IsAutoAck">Whether a message is finished when it is delivered.</param>
internal sealed record ConsumerTraits(bool IsAutoAck = false, bool IsExclusive = false, int Priority = 0)
{
    /// <summary>Gets the traits of a Service Bus receiver; null for a consumer whose messages return when it ends.</summary>
    public BusAccess? Bus { get; init; }

    /// <summary>Gets the position of a stream's consumer; null for the next message.</summary>
    public StreamStart? Start { get; init; }
}

/// <summary>A consumer, or a client that gets messages on request, with the messages that it has not settled.</summary>
internal sealed class MessageHolder(Guid id, ConsumerTraits traits)
{
    public Guid Id => id;

    public ConsumerTraits Traits => traits;

    public Dictionary<long, QueueEntry> Held { get; } = [];

    /// <summary>Gets or sets the number of further deliveries that the consumer accepts.</summary>
    public long Credit { get; set; }

    /// <summary>Gets or sets the footprint of further deliveries. The last delivery may exceed it.</summary>
    public long ByteCredit { get; set; }

    /// <summary>Gets the consumer's place in the order of the subscriptions, which it keeps under the next leader.</summary>
    public long Rank { get; init; }

    public bool IsSubscribed { get; set; }

    public bool IsInRotation { get; set; }

    public bool HasCredit => IsSubscribed && Credit > 0 && ByteCredit > 0;
}

/// <summary>Chooses the next consumer: round-robin among those with credit and the highest priority, or the single active one.</summary>
internal sealed class ConsumerRotation(bool hasSingleActive, bool activatesByPriority)
{
    private readonly List<MessageHolder> subscribed = [];
    private readonly SortedList<long, Queue<MessageHolder>> rotations = [];
    private MessageHolder? active;

    public int Count => subscribed.Count;

    public bool HasExclusive => subscribed is [{ Traits.IsExclusive: true }];

    public void Add(MessageHolder consumer)
    {
        consumer.IsSubscribed = true;
        subscribed.Insert(subscribed.FindLastIndex(other => other.Rank <= consumer.Rank) + 1, consumer);
        Offer(consumer);
    }

    /// <summary>Makes a restored consumer that holds messages the single active one, unless another one is.</summary>
    public void Resume(MessageHolder consumer) => active ??= consumer.IsSubscribed ? consumer : null;

    /// <summary>Returns how many messages the consumers would accept now. It stops counting at a limit.</summary>
    public long SumCredit(long limit)
    {
        if (hasSingleActive)
        {
            return Peek() is { } single ? CreditOf(single) : 0;
        }

        var sum = 0L;
        for (var index = 0; index < subscribed.Count && sum < limit; index++)
        {
            sum += CreditOf(subscribed[index]);
        }

        return sum;

        static long CreditOf(MessageHolder consumer) =>
            consumer.HasCredit ? Math.Min(consumer.Credit, 1 + (consumer.ByteCredit / QueueMessage.OverheadBytes)) : 0;
    }

    public void Remove(MessageHolder consumer)
    {
        if (consumer.IsSubscribed)
        {
            consumer.IsSubscribed = false;
            subscribed.Remove(consumer);
            Offer(consumer);
            active = consumer == active ? null : active;
        }
    }

    /// <summary>Puts a consumer that has gained credit at the end of its rotation, and removes one that has lost it.</summary>
    public void Offer(MessageHolder consumer)
    {
        var key = -(long)consumer.Traits.Priority;
        if (!hasSingleActive && consumer is { HasCredit: true, IsInRotation: false })
        {
            (rotations.GetValueOrDefault(key) ?? (rotations[key] = [])).Enqueue(consumer);
            consumer.IsInRotation = true;
        }
        else if (consumer is { HasCredit: false, IsInRotation: true })
        {
            rotations[key] = new(rotations[key].Where(other => other != consumer));
            consumer.IsInRotation = false;
        }
    }

    public MessageHolder? Peek()
    {
        if (hasSingleActive)
        {
            return FindActive() is { HasCredit: true } single ? single : null;
        }

        for (; rotations.Count > 0; rotations.RemoveAt(0))
        {
            if (rotations.GetValueAtIndex(0).TryPeek(out var next))
            {
                return next;
            }
        }

        return null;
    }

    /// <summary>Charges a delivery to the consumer that <see cref="Peek"/> has returned.</summary>
    public void Charge(MessageHolder consumer, int bytes)
    {
        (consumer.Credit, consumer.ByteCredit) = (consumer.Credit - 1, consumer.ByteCredit - bytes);
        if (!hasSingleActive)
        {
            rotations.GetValueAtIndex(0).Dequeue();
            consumer.IsInRotation = false;
            Offer(consumer);
        }
    }

    /// <summary>
    /// A consumer with a higher priority takes over once the active one has settled its messages, which keeps their
    /// order.
    /// </summary>
    private MessageHolder? FindActive()
    {
        var best = activatesByPriority ? subscribed.MaxBy(static consumer => consumer.Traits.Priority) : subscribed.FirstOrDefault();
        if (active is not null && (!activatesByPriority || active.Traits.Priority == best!.Traits.Priority))
        {
            return active;
        }

        return active is { Held.Count: > 0 } ? null : active = best;
    }
}

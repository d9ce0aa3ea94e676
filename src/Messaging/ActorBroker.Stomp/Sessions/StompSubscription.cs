using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Peers;
using ActorBroker.Stomp.Wire;

namespace ActorBroker.Stomp.Sessions;

/// <summary>A subscription, with the numbers of its unacknowledged messages.</summary>
internal sealed class StompSubscription(QueueSession session, QueueReceiver receiver, ConsumerSummary summary, int windowBytes)
    : SessionConsumer(session, receiver, summary, windowBytes)
{
    private readonly SortedDictionary<long, (QueueDelivery Delivery, long SentMs)> open = [];

    public ConsumerSummary Summary => Subscription!;

    /// <summary>Gets the client's id for the subscription, which version 1.0 does not require.</summary>
    public required string? Id { get; init; }

    /// <summary>Gets whether an acknowledgement includes the subscription's earlier messages.</summary>
    public required bool IsCumulative { get; init; }

    /// <summary>Gets whether the queue exists for this subscription, so that a durable UNSUBSCRIBE deletes it.</summary>
    public required bool OwnsQueue { get; init; }

    /// <summary>Gets the lowest possible number of its messages. Lower ones belong to an earlier subscription with this id.</summary>
    public required long FirstNumber { get; init; }

    /// <summary>Gets or sets whether the queue gets credit.</summary>
    public bool IsActive { get; set; }

    public int Unacknowledged => open.Count;

    public long? OldestMs => open.Count == 0 ? null : open.First().Value.SentMs;

    public void Track(long number, in QueueDelivery delivery, long nowMs) => open.Add(number, (WithoutMessage(delivery), nowMs));

    /// <summary>Removes the deliveries that an ACK or a NACK of a message covers.</summary>
    public List<QueueDelivery> Take(long number)
    {
        if (!open.ContainsKey(number))
        {
            throw new StompException("precondition_failed", $"Message {number} is already acknowledged, or needs no acknowledgement.");
        }

        List<long> numbers = IsCumulative ? [.. open.Keys.TakeWhile(key => key <= number)] : [number];
        var deliveries = numbers.ConvertAll(key => open[key].Delivery);
        numbers.ForEach(key => open.Remove(key));
        return deliveries;
    }

    public void Flush(bool grants)
    {
        if (grants && IsActive)
        {
            Grant(Unlimited);
        }
        else
        {
            SendSettlements();
        }
    }

    /// <summary>Requeues the unacknowledged messages, and completes when the acknowledgements are stored.</summary>
    public async Task CloseAsync()
    {
        IsActive = false;
        SendSettlements();

        // Yielding lets the deliveries through that the queue has already sent.
        await Receiver.CloseAsync().ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.ForceYielding);
    }
}

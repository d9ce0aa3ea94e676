using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Clients;

/// <summary>A message that a receiver holds.</summary>
/// <param name="Channel">The channel that it came on, which distinguishes it from a later delivery of the message.</param>
internal readonly record struct QueueDelivery(QueueMessage Message, DeliveryNote Note, object? Channel)
{
    public bool IsRedelivered => Note.IsRedelivered || Message.IsResent;
}

/// <summary>Receives a consumer's events on any thread. The methods must not block or throw.</summary>
internal interface IDeliveryObserver
{
    /// <summary>Gets deliveries in their order. After a change of the leader, one call can follow the consumer's cancellation.</summary>
    void OnDeliveries(QueueReceiver receiver, QueueDelivery[] deliveries);

    /// <summary>Reports that the queue has ended the consumer, usually because it was deleted.</summary>
    void OnCanceled(QueueReceiver receiver, string reason);
}

/// <summary>Receives messages from one queue, as a consumer or on request, and settles them. This class is thread-safe.</summary>
/// <remarks>A consumer gets messages while it has credit for both a message and a byte. It starts without credit.</remarks>
internal sealed class QueueReceiver(QueueClient client, QueueClients clients) : IHolderEndpoint
{
    private readonly Guid id = Guid.NewGuid();
    private IDeliveryObserver? observer;
    private ConsumerTraits? traits;
    private long credit;
    private long byteCredit;

    public Guid Id => id;

    public QueueDefinition Queue => client.Queue;

    /// <summary>Gets why the queue has ended the consumer, once the observer has been notified.</summary>
    public QueueException? EndError { get; private set; }

    bool IHolderEndpoint.HasSession => traits?.Bus?.IsSession == true;

    /// <summary>Starts the consumer. If it is closed before this completes, it must be closed again afterwards.</summary>
    /// <returns>For a session's consumer, a reply with the session's id and the end of its lock.</returns>
    /// <exception cref="QueueException">The queue is missing, unavailable or in exclusive use.</exception>
    public Task<PeerReply> SubscribeAsync(ConsumerTraits wanted, IDeliveryObserver deliveries)
    {
        var done = new TaskCompletionSource<PeerReply>(TaskCreationOptions.RunContinuationsAsynchronously);
        observer = deliveries;
        Subscribe();
        return done.Task;

        void Subscribe() => client.Call(new SubscribeConsumer(id, wanted, 0, 0), (reply, channel) =>
        {
            if (reply.Error is { } error)
            {
                done.SetException(new QueueException(error, reply.Reason!));
                return;
            }

            lock (client.Gate)
            {
                if (channel == client.OpenChannel)
                {
                    traits = Queue.Kind.KeepsConsumedMessages ? wanted with { Start = new(reply.Count) { Resumes = reply.Next } }
                        : reply.SessionIds is [var session] ? wanted with { Bus = wanted.Bus! with { SessionId = session } }
                        : wanted;
                    client.Ledger.Open(id, traits, reply);
                    client.SetConsumer(id, this);
                    done.SetResult(reply);
                    return;
                }
            }

            Subscribe();
        });
    }

    /// <summary>Adds credit, or withdraws it. To keep a window, return each delivery's <see cref="DeliveryNote.Bytes"/>.</summary>
    public void Grant(long messages, long bytes)
    {
        lock (client.Gate)
        {
            (credit, byteCredit) = (credit + messages, byteCredit + bytes);
            client.Notify(new GrantCredit(id, messages, bytes));
        }
    }

    /// <summary>Withdraws all credit for messages, and completes after the deliveries that were possible with it.</summary>
    /// <remarks>Do not grant credit for messages before it completes. It does not throw.</remarks>
    public Task DrainAsync()
    {
        lock (client.Gate)
        {
            credit = 0;
            return ResetCreditAsync(client.CallOnChannelAsync(new DrainConsumer(id)));
        }

        async Task ResetCreditAsync(Task drained)
        {
            await drained.ConfigureAwait(false);
            lock (client.Gate)
            {
                // The last deliveries were charged after the reset above.
                credit = 0;
            }
        }
    }

    /// <summary>Takes ready messages without waiting for any, and returns how many remain.</summary>
    /// <inheritdoc cref="GetMessages"/>
    /// <exception cref="QueueException">The queue is missing or unavailable.</exception>
    public Task<(QueueDelivery[] Deliveries, long Remaining)> GetAsync(
        bool isAutoAck, int maxCount = 1, int maxBytes = 1 << 20, bool isContiguous = false)
    {
        var done = new TaskCompletionSource<(QueueDelivery[], long)>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (client.Gate)
        {
            client.Ledger.Open(id);
        }

        client.Call(new GetMessages(id, isAutoAck, maxCount, maxBytes, isContiguous), (reply, channel) => _ = reply.Error is { } error
            ? done.TrySetException(new QueueException(error, reply.Reason!))
            : done.TrySetResult((Combine(reply.Messages, reply.Notes!, channel), reply.Count)));
        return done.Task;
    }

    /// <summary>Settles deliveries without waiting. Those that the queue has taken back are ignored, and will be redelivered.</summary>
    public void Settle(IEnumerable<QueueDelivery> deliveries, Settlement settlement)
    {
        lock (client.Gate)
        {
            client.Notify(client.Settle(id, deliveries, settlement, out _));
        }
    }

    /// <summary>Settles deliveries and adds credit in one step, so that a requeued message finds its consumer ready.</summary>
    public void Settle(IEnumerable<QueueDelivery> deliveries, Settlement settlement, long messages, long bytes)
    {
        lock (client.Gate)
        {
            (credit, byteCredit) = (credit + messages, byteCredit + bytes);
            client.Notify(client.Settle(id, deliveries, settlement, out _) with { Grant = new(id, messages, bytes) });
        }
    }

    /// <summary>Settles deliveries, and returns whether that is stored for all of them.</summary>
    public async Task<bool> SettleAsync(
        IReadOnlyCollection<QueueDelivery> deliveries, Settlement settlement, FieldTable? annotations = null)
    {
        Task<PeerReply> call;
        PendingSettlement? pending;
        lock (client.Gate)
        {
            var request = client.Settle(id, deliveries, settlement, out pending);
            pending?.Annotations = annotations;
            call = client.CallOnChannelAsync(request with { Annotations = annotations });
        }

        if (await call.ConfigureAwait(false) is { Error: null } reply)
        {
            return reply.Count == deliveries.Count;
        }

        return pending is not null && await client.ConfirmAsync().ConfigureAwait(false) && pending.Messages.Count == deliveries.Count;
    }

    /// <summary>Stops the deliveries. Held messages can still be settled. An auto-delete queue is deleted with its last consumer.</summary>
    public Task CancelAsync() => EndAsync(releases: false);

    /// <summary>Cancels the consumer and requeues its messages, and completes when its settlements are stored. It does not throw.</summary>
    public Task CloseAsync() => EndAsync(releases: true);

    SubscribeConsumer? IHolderEndpoint.CreateSubscription() => traits is null ? null : new(id, traits, credit, byteCredit);

    void IHolderEndpoint.Charge(DeliverMessages deliveries)
    {
        var notes = deliveries.Notes;
        (credit, byteCredit) = (credit - notes.Length, byteCredit - notes.Sum(static note => (long)note.Bytes));
        traits = traits?.Start is null ? traits : traits with { Start = new(notes[^1].Offset + 1) { Resumes = deliveries.Next } };
    }

    void IHolderEndpoint.Deliver(object channel, DeliverMessages deliveries) =>
        observer!.OnDeliveries(this, Combine(deliveries.Messages, deliveries.Notes, channel));

    void IHolderEndpoint.End(QueueException reason)
    {
        EndError = reason;
        observer!.OnCanceled(this, reason.Message);
    }

    public static QueueDelivery[] Combine(IReadOnlyList<QueueMessage> messages, DeliveryNote[] notes, object? channel)
    {
        var deliveries = new QueueDelivery[notes.Length];
        for (var index = 0; index < notes.Length; index++)
        {
            deliveries[index] = new(messages[index], notes[index], channel);
        }

        return deliveries;
    }

    private async Task EndAsync(bool releases)
    {
        Task<PeerReply> call;
        lock (client.Gate)
        {
            traits = null;
            if (releases)
            {
                client.Release(id);
            }

            call = client.CallOnChannelAsync(new CancelConsumer(id, releases));
        }

        var reply = await call.ConfigureAwait(false);
        lock (client.Gate)
        {
            client.SetConsumer(id, null);
        }

        // The next leader learns of the end from the claim.
        if (reply.Error is not null && releases && Queue is { Topic: not null, Kind.KeepsConsumedMessages: false })
        {
            await client.ConfirmAsync().ConfigureAwait(false);
        }

        if (reply.IsRetired)
        {
            await clients.ForgetAsync(Queue, StoreExit.AutoDeleted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}

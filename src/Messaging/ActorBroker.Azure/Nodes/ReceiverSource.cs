using ActorBroker.Azure.Wire;
using ActorBroker.Queues;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using Amqp.Framing;

namespace ActorBroker.Azure.Nodes;

/// <summary>Passes a link's credit to a queue's consumer, and that consumer's messages to the link.</summary>
/// <remarks>The queue never has more credit than the link, since a receive-and-delete message is gone once it leaves the queue.</remarks>
internal abstract class ReceiverSource(LinkUser user, QueueReceiver receiver, ISourceLink link) : LinkSource, IDeliveryObserver
{
    public const string SessionFilter = "com.microsoft:session-filter";

    /// <summary>The size of the messages that a link holds while its client does not read. The last one can exceed it.</summary>
    private const int WindowBytes = 512 * 1024;

    private readonly Queue<QueueDelivery> backlog = [];
    private readonly List<Task> settling = [];
    private SessionConsumer? consumer;

    public override bool IsPreSettled { get; } = link.Request.SndSettleMode == SenderSettleMode.Settled;

    public override bool HasBacklog => backlog.Count > 0;

    public QueueDefinition Queue => Receiver.Queue;

    protected LinkUser User => user;

    protected ISourceLink Link => link;

    protected QueueReceiver Receiver => receiver;

    /// <summary>Gets the consumer, which exists from <see cref="SubscribeAsync"/> on.</summary>
    protected SessionConsumer Consumer => consumer!;

    /// <summary>Gets whether a message that was not sent can go back without being lost or changing the order.</summary>
    protected virtual bool CanReturn => !IsPreSettled && !Receiver.Queue.Kind.KeepsConsumedMessages;

    public override ConsumerSummary Summarize() => Consumer.Subscription! with { Prefetch = int.CreateSaturating(link.Credit) };

    public override void Pump()
    {
        FlushSettlements();
        while (link.CanSend && !user.FetchQuota.IsThrottled && backlog.TryDequeue(out var delivery))
        {
            Consumer.OnSent(delivery.Note.Bytes);
            user.FetchQuota.Add(Send(delivery));
        }

        if (link.Credit == 0)
        {
            // The client has withdrawn credit while these messages were on their way.
            ReturnBacklog();
        }

        Consumer.Grant(Consumer.IsDraining || link.IsDraining ? Consumer.Credit : UnusedCredit);
    }

    public override Task DrainAsync()
    {
        Consumer.Grant(UnusedCredit);
        return Consumer.DrainAsync();
    }

    public override void Check()
    {
        Consumer.CheckPermission();
        Consumer.Tick();
        Consumer.Grant(Consumer.Credit);
        if (HasBacklog)
        {
            // The quota may have ended its pause.
            link.Wake();
        }
    }

    /// <summary>Completes when the settlements so far are stored, or have failed.</summary>
    public Task WhenSettledAsync()
    {
        FlushSettlements();
        return Task.WhenAll(settling);
    }

    public override async Task CloseAsync()
    {
        FlushSettlements();
        if (CanReturn)
        {
            await Receiver.CancelAsync();
            await Task.Yield();
            ReturnBacklog();
        }

        await WhenSettledAsync();
        await Receiver.CloseAsync();
    }

    void IDeliveryObserver.OnDeliveries(QueueReceiver from, QueueDelivery[] deliveries) => link.Mailbox.Post(() =>
    {
        Consumer.OnReceived(deliveries.Length);
        Array.ForEach(deliveries, backlog.Enqueue);
        link.Wake();
    });

    void IDeliveryObserver.OnCanceled(QueueReceiver from, string reason) => link.Mailbox.Post(() =>
    {
        while (IsPreSettled && link.CanSend && backlog.TryDequeue(out var delivery))
        {
            Send(delivery);
        }

        link.Fail(receiver.EndError is { Kind: not QueueError.NotFound } error
            ? error
            : QueueException.NoEntity(receiver.Queue.Bus?.Path ?? receiver.Queue.Name.Name));
    });

    protected static void CheckDistribution(Source source)
    {
        if (source.DistributionMode?.ToString() is "copy")
        {
            throw ConditionException.Unsupported("A link cannot browse a queue. Peek at its messages through the management node.");
        }
    }

    /// <summary>Starts the consumer. If the link ends first, so does the wait for a session.</summary>
    protected async Task<PeerReply> SubscribeAsync(ConsumerTraits traits, FieldTable arguments)
    {
        consumer = new(user.Session, receiver, new(link.Request.LinkName, Queue.Name.Name, 0, traits, arguments), WindowBytes);
        consumer.OpenWindow();
        var subscribing = Receiver.SubscribeAsync(traits, this);
        using var registration = link.Closing.Register(() => _ = Receiver.CloseAsync());
        return await subscribing;
    }

    /// <summary>Has the link's end wait for settlements. The task must not fail.</summary>
    protected void Track(Task settlement)
    {
        settling.RemoveAll(static task => task.IsCompleted);
        settling.Add(settlement);
    }

    /// <summary>Sends a delivery, and returns its size.</summary>
    protected abstract int Send(in QueueDelivery delivery);

    /// <summary>Sends the settlements of this turn to the queue.</summary>
    protected abstract void FlushSettlements();

    /// <summary>Gives back messages that the client has not seen, without counting a delivery.</summary>
    protected abstract void Return(QueueDelivery[] deliveries);

    private long UnusedCredit => Math.Max(0, link.Credit - backlog.Count);

    private void ReturnBacklog()
    {
        if (CanReturn && HasBacklog)
        {
            Consumer.OnSent(backlog.Sum(static delivery => (long)delivery.Note.Bytes));
            Return([.. backlog]);
            backlog.Clear();
        }
    }
}

using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using Amqp.Framing;

namespace ActorBroker.Azure.ServiceBus;

/// <summary>Passes a link's credit to a queue's consumer, and that consumer's messages to the link.</summary>
/// <remarks>The queue never has more credit than the link, since a receive-and-delete message is gone once it leaves the queue.</remarks>
internal abstract class ReceiverSource(LinkUser user, EntityHandle entity, ISourceLink link) : LinkSource, IDeliveryObserver
{
    protected const string SessionFilter = "com.microsoft:session-filter";

    /// <summary>The size of the messages that a link holds while its client does not read. The last one can exceed it.</summary>
    private const int WindowBytes = 512 * 1024;

    private readonly Queue<QueueDelivery> backlog = [];
    private readonly List<Task> settling = [];
    private ConsumerTraits traits = new();
    private long granted;
    private long owedBytes = WindowBytes;
    private bool isDraining;

    public override bool IsPreSettled { get; } = link.Request.SndSettleMode == SenderSettleMode.Settled;

    public override bool HasBacklog => backlog.Count > 0;

    public QueueDefinition Queue => Receiver.Queue;

    protected LinkUser User => user;

    protected EntityHandle Entity => entity;

    protected ISourceLink Link => link;

    protected QueueReceiver Receiver { get; } = entity.OpenReceiver();

    /// <summary>Gets whether a message that was not sent can go back without being lost or changing the order.</summary>
    protected virtual bool CanReturn => !IsPreSettled && !Receiver.Queue.Kind.KeepsConsumedMessages;

    public override ConsumerSummary Summarize() =>
        new(link.Request.LinkName, Receiver.Queue.Name.Name, int.CreateSaturating(link.Credit), traits, FieldTable.Empty);

    public override void Pump()
    {
        FlushSettlements();
        while (link.CanSend && !user.FetchQuota.IsThrottled && backlog.TryDequeue(out var delivery))
        {
            owedBytes += delivery.Note.Bytes;
            user.FetchQuota.Add(Send(delivery));
        }

        if (link.Credit == 0)
        {
            // The client has withdrawn credit while these messages were on their way.
            ReturnBacklog();
        }

        Grant(isDraining || link.IsDraining ? 0 : MissingCredit);
    }

    public override async Task DrainAsync()
    {
        Grant(MissingCredit);
        isDraining = true;
        await Receiver.DrainAsync();

        // The deliveries may have been posted while the drain completed on this thread.
        await Task.Yield();
        (granted, isDraining) = (0, false);
    }

    public override void Check()
    {
        entity.Demand(AclOperation.Read);
        if (owedBytes > 0)
        {
            // The queue counts these bytes as memory until it gets them back.
            Receiver.Grant(0, owedBytes);
            owedBytes = 0;
        }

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

    void IDeliveryObserver.OnDeliveries(QueueReceiver receiver, QueueDelivery[] deliveries) => link.Mailbox.Post(() =>
    {
        granted -= deliveries.Length;
        Array.ForEach(deliveries, backlog.Enqueue);
        link.Wake();
    });

    void IDeliveryObserver.OnCanceled(QueueReceiver receiver, string reason) => link.Mailbox.Post(() =>
    {
        while (IsPreSettled && link.CanSend && backlog.TryDequeue(out var delivery))
        {
            Send(delivery);
        }

        link.Fail(receiver.EndError is { Kind: not QueueError.NotFound } error
            ? error
            : QueueException.NoEntity(receiver.Queue.Bus?.Path ?? receiver.Queue.Name.Name));
    });

    /// <summary>Rejects what a source could ask for, and a queue cannot do.</summary>
    protected static void CheckSource(Source source, bool hasSessions)
    {
        if (source.FilterSet?.Keys.Select(MapLookup.AsText).FirstOrDefault(name => name != SessionFilter) is { } unknown)
        {
            throw ConditionException.Unsupported($"A queue does not support the filter '{unknown}'. Use a subscription with rules.");
        }

        if (source.DistributionMode?.ToString() is "copy")
        {
            throw ConditionException.Unsupported("A link cannot browse a queue. Peek at its messages through the management node.");
        }

        if (!hasSessions && source.FilterSet is { Count: > 0 })
        {
            throw new QueueException(QueueError.NotAllowed, "Only a Service Bus entity has sessions. Use a receiver without one.");
        }
    }

    /// <summary>Starts the consumer. If the link ends first, so does the wait for a session.</summary>
    protected async Task<PeerReply> SubscribeAsync(BusAccess? access)
    {
        traits = new(IsPreSettled) { Bus = access };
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

    private long MissingCredit => Math.Max(0, link.Credit - backlog.Count) - granted;

    private void Grant(long messages)
    {
        if (messages != 0 || owedBytes >= WindowBytes / 4)
        {
            Receiver.Grant(messages, owedBytes);
            (granted, owedBytes) = (granted + messages, 0);
        }
    }

    private void ReturnBacklog()
    {
        if (CanReturn && HasBacklog)
        {
            owedBytes += backlog.Sum(static delivery => (long)delivery.Note.Bytes);
            Return([.. backlog]);
            backlog.Clear();
        }
    }
}

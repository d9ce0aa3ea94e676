using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Hosting;

/// <summary>Connects the consumers of a Service Bus entity to their channels.</summary>
internal sealed class EntityConsumers : IBusOutput
{
    private readonly Dictionary<Guid, HostChannel> channels = [];
    private readonly Dictionary<Guid, SubscribeConsumer> subscribing = [];
    private readonly Dictionary<BusConsumer, DeliveryBatch> outgoing = [];

    public BusCore Core { get; set; } = null!;

    public EntityQueries Queries { get; set; } = null!;

    public EntityChanges Changes { get; set; } = null!;

    public bool Owns(HostChannel channel, Guid holder) => channels.GetValueOrDefault(holder) == channel;

    public void Subscribe(HostChannel channel, SubscribeConsumer request, long nowMs)
    {
        (channels[request.Holder], subscribing[request.Holder]) = (channel, request);
        Core.Subscribe(request.Holder, request.Traits, nowMs);
        Core.Grant(request.Holder, request.Credit, request.Bytes);
    }

    /// <summary>Registers a client that gets messages on request.</summary>
    public void Adopt(HostChannel channel, Guid holder)
    {
        if (!Owns(channel, holder))
        {
            Core.Release(holder);
            channels[holder] = channel;
        }
    }

    /// <summary>Settles by offset, as the clients of other protocols do, and returns the number of messages that the holder had.</summary>
    public int Settle(HostChannel channel, SettleMessages request)
    {
        var outcome = request.Settlement switch
        {
            Settlement.Acknowledge => BusOutcome.Complete,
            Settlement.Requeue => BusOutcome.Abandon,
            Settlement.Reject => BusOutcome.DeadLetter,
            _ => BusOutcome.Release,
        };
        var reason = outcome == BusOutcome.DeadLetter ? BusRecords.Reason("Rejected", "A consumer has rejected the message.") : null;
        var (held, count) = (Owns(channel, request.Holder) ? Core.Find(request.Holder)?.Held : null, 0);
        foreach (var entry in request.Offsets.Select(offset => held?.GetValueOrDefault(offset)).OfType<BusEntry>())
        {
            Core.Locks.Settle(entry, outcome, reason, isLogged: false);
            count++;
        }

        return count;
    }

    public void Cancel(HostChannel channel, CancelConsumer request)
    {
        if (!Owns(channel, request.Holder))
        {
            return;
        }

        Core.Cancel(request.Holder);
        if (subscribing.Remove(request.Holder, out var waiting))
        {
            channel.Reply(waiting, PeerReply.Failed(QueueError.TimedOut, "The receiver was closed before a session became available."));
        }

        if (request.Releases || waiting is not null)
        {
            Core.Release(request.Holder);
            channels.Remove(request.Holder);
        }
    }

    public void Detach(HostChannel channel)
    {
        foreach (var holder in channels.Where(one => one.Value == channel).Select(static one => one.Key).ToList())
        {
            Core.Release(holder);
            channels.Remove(holder);
            subscribing.Remove(holder);
        }
    }

    /// <summary>Sends the deliveries. Those without a lock wait until their removal is stored, so that they cannot return.</summary>
    public void Flush()
    {
        foreach (var (consumer, batch) in outgoing)
        {
            var (channel, message) =
                (channels[consumer.Id], new DeliverMessages(consumer.Id, [.. batch.Notes]) { Messages = batch.Messages });
            Send(consumer, () => channel.Notify(message));
        }

        outgoing.Clear();
    }

    /// <summary>Runs an action after a consumer's deliveries so far have been sent.</summary>
    public void Send(BusConsumer? consumer, Action send)
    {
        if (consumer?.Holder.Traits.IsAutoAck == true)
        {
            Changes.WhenStored(send);
        }
        else
        {
            send();
        }
    }

    int IBusOutput.Deliver(BusConsumer consumer, BusEntry entry) =>
        Queries.Add(outgoing.GetValueOrDefault(consumer) ?? (outgoing[consumer] = new()), entry);

    void IBusOutput.OnAccepted(BusConsumer consumer)
    {
        subscribing.Remove(consumer.Id, out var request);
        channels[consumer.Id].Reply(
            request!, consumer.Session is { } session ? new() { SessionIds = [session.Id], LockedUntilMs = consumer.UntilMs } : new());
    }

    void IBusOutput.OnEnded(BusConsumer consumer, QueueException reason)
    {
        channels.Remove(consumer.Id, out var channel);
        if (subscribing.Remove(consumer.Id, out var request))
        {
            channel!.Reply(request, PeerReply.Failed(reason));
        }
        else
        {
            Send(consumer, () => channel!.Notify(new ConsumerEnded(consumer.Id, reason.Kind, reason.Message)));
        }
    }
}

using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Connects the consumers of a Service Bus entity to their channels.</summary>
internal sealed class EntityConsumers(QueueMemory memory) : IBusOutput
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

    public void Settle(BusEntry entry, Settlement settlement)
    {
        var outcome = settlement switch
        {
            Settlement.Acknowledge => BusOutcome.Complete,
            Settlement.Requeue => BusOutcome.Abandon,
            Settlement.Reject => BusOutcome.DeadLetter,
            _ => BusOutcome.Release,
        };
        var reason = outcome == BusOutcome.DeadLetter ? BusRecords.Reason("Rejected", "A consumer has rejected the message.") : null;
        Core.Locks.Settle(entry, outcome, reason, isLogged: false);
    }

    /// <summary>Settles by offset, as the clients of other protocols do, and returns the number of messages that the holder had.</summary>
    public int Settle(HostChannel channel, SettleMessages request)
    {
        var (held, count) = (Owns(channel, request.Holder) ? Core.Find(request.Holder)?.Held : null, 0);
        foreach (var entry in request.Offsets.Select(offset => held?.GetValueOrDefault(offset)).OfType<BusEntry>())
        {
            Settle(entry, request.Settlement);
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
        foreach (var holder in HoldersOf(channel))
        {
            Core.Release(holder);
            Withdraw(holder);
        }
    }

    /// <summary>Stops the deliveries to a failed channel, and ends the consumers that still wait for a session.</summary>
    public void Suspend(HostChannel channel)
    {
        foreach (var holder in HoldersOf(channel))
        {
            Core.Grant(holder, -Core.Find(holder)?.Holder.Credit ?? 0, 0);
            if (subscribing.ContainsKey(holder))
            {
                Withdraw(holder);
            }
        }
    }

    /// <summary>Replaces a client's consumers with the claimed ones. After a late claim, a session may have had another owner.</summary>
    public void Restore(ClientClaim claim, long nowMs)
    {
        HoldersOf(claim.Channel).ForEach(Withdraw);
        foreach (var (holder, subscription, _, sessionEndMs, _) in claim.Request.Holders)
        {
            channels[holder] = claim.Channel;
            if (subscription is null)
            {
                continue;
            }

            if (Core.Restore(holder, subscription.Traits, claim.IsOnTime ? sessionEndMs : 0, nowMs) is { } error)
            {
                claim.Channel.Notify(new ConsumerEnded(holder, error.Kind, error.Message));
            }
            else
            {
                Core.Grant(holder, subscription.Credit, subscription.Bytes);
            }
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

    int IBusOutput.Deliver(BusConsumer consumer, BusEntry entry)
    {
        var bytes = Queries.Add(outgoing.GetValueOrDefault(consumer) ?? (outgoing[consumer] = new()), entry);
        memory.OnDelivered(channels[consumer.Id], consumer.Id, bytes);
        return bytes;
    }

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

    private List<Guid> HoldersOf(HostChannel channel) =>
        [.. channels.Where(one => one.Value.Client.Id == channel.Client.Id).Select(static one => one.Key)];

    private void Withdraw(Guid holder)
    {
        Core.Withdraw(holder);
        channels.Remove(holder);
        subscribing.Remove(holder);
    }
}

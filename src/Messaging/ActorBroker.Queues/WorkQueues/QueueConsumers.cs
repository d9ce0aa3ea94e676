using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.WorkQueues;

/// <summary>Connects the holders of a queue to their channels, and restores them from claims.</summary>
internal sealed class QueueConsumers(QueueDefinition queue, QueueCore core, QueueProgress? progress)
{
    private readonly Dictionary<Guid, HostChannel> channels = [];

    /// <summary>The previous leader's checkpoint, until the first claims are applied.</summary>
    private QueueCheckpoint? inherited = progress?.Inherited;
    private long lastRank;

    /// <summary>Gets the offset below which messages must be loaded for <see cref="Restore"/>, whatever is claimed.</summary>
    public long InheritedEnd => inherited?.Offsets.DefaultIfEmpty(-1).Max() + 1 ?? 0;

    public HostChannel ChannelOf(Guid holder) => channels[holder];

    public bool HasHolders(HostChannel channel) => channels.ContainsValue(channel);

    public bool Owns(HostChannel channel, Guid holder) => channels.GetValueOrDefault(holder) == channel;

    /// <summary>Adds a consumer, and returns the reply to its request.</summary>
    /// <param name="rank">The place of a restored consumer; null for the last one.</param>
    public PeerReply Subscribe(HostChannel channel, SubscribeConsumer request, long? rank = null)
    {
        // A node can restore a consumer before the end of its old channel has arrived.
        Release(request.Holder);
        rank ??= lastRank + 1;
        if (!core.TrySubscribe(request.Holder, request.Traits, rank.Value))
        {
            return PeerReply.Failed(QueueError.AccessRefused, $"{queue.Name.AsQueue} in exclusive use");
        }

        lastRank = Math.Max(lastRank, rank.Value);
        channels[request.Holder] = channel;
        core.Grant(request.Holder, request.Credit, request.Bytes);
        return new() { Count = rank.Value };
    }

    /// <summary>Registers a client that gets messages on request.</summary>
    public void Adopt(HostChannel channel, Guid holder)
    {
        if (!Owns(channel, holder))
        {
            core.Release(holder);
            channels[holder] = channel;
        }
    }

    public void Release(Guid holder, Settlement settlement = Settlement.Requeue)
    {
        core.Release(holder, settlement);
        channels.Remove(holder);
    }

    /// <summary>Returns the holders of a channel's client.</summary>
    public List<Guid> HoldersOf(HostChannel channel) =>
        [.. channels.Where(one => one.Value.Client.Id == channel.Client.Id).Select(static one => one.Key)];

    /// <summary>Replaces the clients' holders with the claimed ones. A delivery that is not claimed has never arrived.</summary>
    public void Restore(List<ClientClaim> claims)
    {
        if (inherited is not null)
        {
            core.Inherit(inherited);
            inherited = null;
        }

        foreach (var holder in claims.SelectMany(claim => HoldersOf(claim.Channel)))
        {
            Release(holder, Settlement.Unseen);
        }

        var holders = claims.SelectMany(static claim => claim.Request.Holders, static (claim, holder) => (claim, holder));
        foreach (var (claim, holder) in holders.OrderBy(static one => one.holder.Rank))
        {
            RestoreHolder(claim, holder);
        }

        var messages = MessageClaim.Merge(claims);
        if (messages.Count > 0)
        {
            RestoreMessages(messages, [.. claims.SelectMany(MessageClaim.ReturnsOf)]);
        }
    }

    private void RestoreHolder(ClientClaim claim, HolderClaim holder)
    {
        if (holder.Subscription is { } subscription)
        {
            var reply = Subscribe(claim.Channel, subscription, claim.IsOnTime ? holder.Rank : null);
            if (reply.Error is { } error)
            {
                claim.Channel.Notify(new ConsumerEnded(holder.Holder, error, reply.Reason!));
            }
            else if (!claim.IsOnTime)
            {
                claim.Result.Ranks[holder.Holder] = reply.Count;
            }
        }

        // Another consumer may have taken over, and must get the messages in their order.
        var isSole = core.Settings.HasSingleActiveConsumer || holder.Subscription?.Traits.IsExclusive == true;
        if (isSole && !claim.IsOnTime)
        {
            claim.Result.Lost.UnionWith(holder.Held.Select(static message => message.Offset));
        }

        channels[holder.Holder] = claim.Channel;
    }

    private void RestoreMessages(Dictionary<long, MessageClaim> claims, HashSet<long> returned)
    {
        // A higher count shows that a return is already stored.
        var taken = core.TakeClaimed(entry =>
            claims.TryGetValue(entry.Offset, out var claim) && !(claim.IsReturn && entry.Returns > claim.Message.Returns));
        foreach (var (offset, claim) in claims)
        {
            if (taken.Remove(offset, out var entry))
            {
                Apply(claim, entry, returned.Contains(offset));
            }
            else if (claim.Holder is not null || (!claim.Client.IsOnTime && MayBeUnsettled(offset)))
            {
                claim.Deny();
            }
        }

        Invariant.Check(taken.Count == 0);
    }

    private bool MayBeUnsettled(long offset) =>
        (offset >= core.Window.LoadedEnd && progress?.IsFinished(offset) != true) || core.IsHeld(offset);

    private void Apply(MessageClaim claim, QueueEntry entry, bool wasReturned)
    {
        if (wasReturned)
        {
            core.Reservation?.OnReturned(entry);
        }

        if (claim.Message.Returns > entry.Returns)
        {
            entry.Returns = claim.Message.Returns;
            progress?.Return(entry);
        }

        if (claim.Settled is { } settled)
        {
            entry.MayBeDeadLettered = settled.WasSent;
            core.Settle(entry, settled.Settlement, settled.Annotations);
        }
        else
        {
            core.Hold(claim.Holder!.Value, entry);
        }
    }
}

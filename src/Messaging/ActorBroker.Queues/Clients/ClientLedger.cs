using ActorBroker.Model;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.Clients;

/// <summary>A settlement that is not known to be stored.</summary>
internal sealed class PendingSettlement(Settlement settlement, List<ClaimedMessage> messages)
{
    public Settlement Settlement => settlement;

    public List<ClaimedMessage> Messages => messages;

    public bool WasSent { get; set; }

    public FieldTable? Annotations { get; set; }
}

/// <summary>What a node has received from one queue, so that it can claim it from the next leader. It does no I/O.</summary>
/// <remarks>The client's lock guards it.</remarks>
internal sealed class ClientLedger(TimeProvider time)
{
    private const int MinLocksToPrune = 1024;

    private readonly Dictionary<Guid, Holding> holdings = [];
    private readonly Dictionary<Guid, LockClaim> timedLocks = [];
    private readonly Queue<PendingSettlement> pending = [];
    private LogPosition? position;
    private int locksToPrune = MinLocksToPrune;

    /// <summary>Gets the number of settlements so far, for <see cref="Confirm"/>.</summary>
    public long SettlementCount { get; private set; }

    public bool HasPending => pending.Count > 0;

    public bool IsEmpty => holdings.Count + timedLocks.Count + pending.Count == 0;

    /// <summary>Starts to record a holder's deliveries.</summary>
    /// <param name="traits">Null for a client that gets messages on request.</param>
    /// <param name="accepted">The reply to a consumer's subscription.</param>
    public void Open(Guid holder, ConsumerTraits? traits = null, PeerReply? accepted = null)
    {
        if (!holdings.ContainsKey(holder))
        {
            holdings[holder] = new(traits) { Rank = accepted?.Count ?? 0, SessionEndMs = accepted?.LockedUntilMs ?? 0 };
        }
    }

    /// <summary>Forgets a holder, and requeues its messages.</summary>
    public void Close(Guid holder, bool isSent)
    {
        if (holdings.Remove(holder, out var holding))
        {
            Add(new(Settlement.Requeue, [.. holding.Messages]) { WasSent = isSent });
        }
    }

    public void Record(DeliverMessages deliveries, object channel)
    {
        var traits = holdings.GetValueOrDefault(deliveries.Holder)?.Traits;
        if (traits is { Bus: { } access, IsAutoAck: false })
        {
            RecordLocks(deliveries.Notes, access.IsSession ? deliveries.Holder : null);
        }
        else if (traits is not null)
        {
            Record(deliveries.Holder, deliveries.Notes, traits.IsAutoAck, channel);
        }
        else if (deliveries.Notes is [{ Bus: null }, ..])
        {
            // The consumer is closing, but its connection may still pass these messages on.
            Add(new(Settlement.Restore, ToClaims(deliveries.Notes)));
        }
    }

    /// <summary>Follows the messages and locks that a successful request has received, renewed or settled.</summary>
    public void Record(PeerMessage request, PeerReply reply, object channel)
    {
        switch (request)
        {
            case ClaimDeliveries:
                Apply(reply.Claim!);
                break;
            case GetMessages get:
                Record(get.Holder, reply.Notes!, get.IsAutoAck, channel);
                break;
            case ReceiveDeferred { Deletes: false } deferred:
                RecordLocks(reply.Notes!, deferred.Session);
                break;
            case RenewSession { Session: { } session }:
                holdings.GetValueOrDefault(session)?.SessionEndMs = reply.LockedUntilMs!.Value;
                break;
            case RenewLocks renew when reply.LockedUntilMs is { } untilMs:
                foreach (var token in renew.Tokens.Where(timedLocks.ContainsKey))
                {
                    timedLocks[token] = timedLocks[token] with { UntilMs = untilMs };
                }

                break;
            case ChangeEntity change when LocksOf(change.Session) is { } locks:
                foreach (var settlement in change.Settlements)
                {
                    locks.Remove(settlement.Token);
                }

                break;
        }
    }

    /// <summary>Records the settlement of the deliveries that a holder still has.</summary>
    public PendingSettlement Settle(Guid holder, IEnumerable<QueueDelivery> deliveries, Settlement settlement, bool isSent)
    {
        deliveries.TryGetNonEnumeratedCount(out var count);
        var settled = new PendingSettlement(settlement, new(count)) { WasSent = isSent };
        var held = holdings.GetValueOrDefault(holder)?.Held ?? [];
        foreach (var (_, note, channel) in deliveries)
        {
            // A message that was taken back can have been delivered again on a later channel.
            if (held.TryGetValue(note.Offset, out var current) && current.Channel == channel)
            {
                held.Remove(note.Offset);
                settled.Messages.Add(new(note.Offset, note.Returns));
            }
        }

        Add(settled);
        return settled;
    }

    /// <summary>Forgets the settlements up to an earlier <see cref="SettlementCount"/>, because they are stored.</summary>
    public void Confirm(long count)
    {
        while (SettlementCount - pending.Count < count)
        {
            pending.Dequeue();
        }
    }

    /// <param name="settling">The lock tokens in the requests that will be repeated.</param>
    public ClaimDeliveries CreateClaim(
        Guid client, int node, long attempt, Func<Guid, SubscribeConsumer?> subscriptionOf, HashSet<Guid> settling)
    {
        PruneLocks();
        var holders = holdings.Select(one =>
            new HolderClaim(one.Key, subscriptionOf(one.Key), one.Value.Rank, one.Value.SessionEndMs, [.. one.Value.Messages]));
        var locks = holdings.Values.SelectMany(static holding => holding.Locks.Values).Concat(timedLocks.Values)
            .Select(held => held with { IsSettling = settling.Contains(held.Token) });
        List<SettlementClaim> settlements = [];
        foreach (var settled in pending)
        {
            settlements.Add(new(settled.Settlement, [.. settled.Messages], settled.WasSent, settled.Annotations));
            settled.WasSent = true;
        }

        return new(client, node, attempt, position, [.. holders], [.. settlements], [.. locks]);
    }

    /// <summary>Gives up all deliveries, because the leader does not accept claims.</summary>
    public void Forfeit()
    {
        Remove(static _ => true);
        pending.Clear();
    }

    private static List<ClaimedMessage> ToClaims(DeliveryNote[] notes) =>
        [.. notes.Select(static note => new ClaimedMessage(note.Offset, note.Returns))];

    private static void RemoveWhere<TKey, TValue>(Dictionary<TKey, TValue> items, Func<KeyValuePair<TKey, TValue>, bool> matches)
        where TKey : notnull
    {
        foreach (var (key, _) in items.Where(matches))
        {
            items.Remove(key);
        }
    }

    private void Apply(ClaimResult result)
    {
        position = result.Position;
        Remove(result.Lost.Contains);
        foreach (var (holder, rank) in result.Ranks)
        {
            holdings.GetValueOrDefault(holder)?.Rank = rank;
        }
    }

    private void Remove(Func<long, bool> isLost)
    {
        RemoveWhere(timedLocks, one => isLost(one.Value.Offset));
        foreach (var holding in holdings.Values)
        {
            RemoveWhere(holding.Held, one => isLost(one.Key));
            RemoveWhere(holding.Locks, one => isLost(one.Value.Offset));
        }

        foreach (var settled in pending)
        {
            settled.Messages.RemoveAll(message => isLost(message.Offset));
        }
    }

    private void Add(PendingSettlement settled)
    {
        if (settled.Messages.Count > 0 && settled.Settlement != Settlement.Unseen)
        {
            pending.Enqueue(settled);
            SettlementCount++;
        }
    }

    private void Record(Guid holder, DeliveryNote[] notes, bool isAutoAck, object channel)
    {
        // An entity stores the removal of a message before it delivers it.
        if (isAutoAck && notes is [{ Bus: null }, ..])
        {
            Add(new(Settlement.Acknowledge, ToClaims(notes)));
        }
        else if (!isAutoAck && holdings.TryGetValue(holder, out var holding))
        {
            foreach (var note in notes)
            {
                holding.Held[note.Offset] = (channel, note.Returns);
            }
        }
    }

    private void RecordLocks(DeliveryNote[] notes, Guid? session)
    {
        var locks = LocksOf(session) ?? [];
        foreach (var note in notes)
        {
            locks[note.Bus!.LockToken] = new(note.Bus.LockToken, note.Offset, note.Returns, note.Bus.LockedUntilMs, session);
        }

        if (timedLocks.Count >= locksToPrune)
        {
            PruneLocks();
        }
    }

    private void PruneLocks()
    {
        var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
        RemoveWhere(timedLocks, one => one.Value.UntilMs <= nowMs);
        locksToPrune = Math.Max(MinLocksToPrune, 2 * timedLocks.Count);
    }

    private Dictionary<Guid, LockClaim>? LocksOf(Guid? session) =>
        session is { } holder ? holdings.GetValueOrDefault(holder)?.Locks : timedLocks;

    private sealed class Holding(ConsumerTraits? traits)
    {
        public ConsumerTraits? Traits => traits;

        public long Rank { get; set; }

        public long SessionEndMs { get; set; }

        public Dictionary<long, (object Channel, int Returns)> Held { get; } = [];

        /// <summary>Gets the locks of a session's messages by token.</summary>
        public Dictionary<Guid, LockClaim> Locks { get; } = [];

        public IEnumerable<ClaimedMessage> Messages =>
            Held.Select(static one => new ClaimedMessage(one.Key, one.Value.Returns)).OrderBy(static message => message.Offset);
    }
}

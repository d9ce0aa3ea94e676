using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Restores the sessions, locks and settlements that clients claim from a Service Bus entity.</summary>
internal sealed class EntityClaims(
    HostServices services, BusStore store, EntityConsumers consumers, Action<HostChannel, PeerMessage> accept) : IClaimTarget
{
    public bool Prepare(long end) => store.Ledger.IsLoaded || end <= store.Ledger.KnownEnd;

    public void Accept(HostChannel channel, PeerMessage message) => accept(channel, message);

    public void Suspend(HostChannel channel) => consumers.Suspend(channel);

    public void Release(HostChannel channel) => accept(channel, new ChannelEnded(""));

    public void Restore(List<ClientClaim> claimed, bool isComplete)
    {
        var nowMs = services.NowMs;
        claimed.ForEach(claim => consumers.Restore(claim, nowMs));
        var locks = from claim in claimed
                    from held in claim.Request.Locks
                    where !claim.Result.Lost.Contains(held.Offset)
                    orderby held.Returns descending, held.UntilMs descending
                    select (claim, held);
        foreach (var (claim, held) in locks)
        {
            RestoreLock(claim, held, store.Index.At(held.Offset), nowMs);
        }

        foreach (var (offset, claim) in MessageClaim.Merge(claimed))
        {
            RestoreMessage(claim, store.Index.At(offset), nowMs);
        }
    }

    private void RestoreLock(ClientClaim claim, LockClaim held, BusEntry? entry, long nowMs)
    {
        var owner = held.Session is { } session ? consumers.Core.Find(session) : null;
        var untilMs = held.Session is null ? held.UntilMs : owner?.UntilMs ?? 0;
        if (untilMs <= nowMs || entry?.Lock?.Token == held.Token)
        {
            return;
        }

        if (entry is { IsFree: true } && entry.DeliveryCount <= held.Returns && (claim.IsOnTime || entry.HonorsEarlierLock))
        {
            entry.DeliveryCount = held.Returns;
            store.SetLock(entry, new(held.Token, owner) { UntilMs = owner is null ? untilMs : long.MaxValue });
        }
        else if (claim.IsOnTime && held.IsSettling)
        {
            // The lock has not expired, so only its own settlement can have changed the message.
            (claim.Channel.SettledTokens ??= []).Add(held.Token);
        }
        else if (!claim.IsOnTime)
        {
            claim.Result.Lost.Add(held.Offset);
        }
    }

    private void RestoreMessage(MessageClaim claim, BusEntry? entry, long nowMs)
    {
        if (entry is { IsFree: true } && !(claim.IsReturn && entry.DeliveryCount > claim.Message.Returns))
        {
            entry.DeliveryCount = Math.Max(entry.DeliveryCount, claim.Message.Returns);
            if (claim.Settled is { } settled)
            {
                consumers.Settle(entry, settled.Settlement);
            }
            else
            {
                consumers.Core.Locks.Lock(entry, consumers.Core.OpenHolder(claim.Holder!.Value), nowMs);
            }
        }
        else if (claim.Holder is not null || entry?.Lock is not null)
        {
            claim.Deny();
        }
    }
}

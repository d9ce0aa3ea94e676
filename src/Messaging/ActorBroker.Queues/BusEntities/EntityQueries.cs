using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Serves the requests that read, lock or delete a Service Bus entity's messages without a consumer's credit.</summary>
/// <remarks>A method returns null if its request must wait for a write, and throws a <see cref="QueueException"/> if it fails.</remarks>
internal sealed class EntityQueries(EntityParts parts)
{
    private const int MaxPeekBytes = 4 << 20;
    private const int MaxDeferredBytes = 64 << 20;

    private BusStore Store => parts.Store;

    /// <summary>Adds a message to a batch, and returns its footprint.</summary>
    /// <param name="showsLock">False for a peek, which must not reveal a lock token.</param>
    public int Add(DeliveryBatch batch, BusEntry entry, bool showsLock = true)
    {
        var held = showsLock ? entry.Lock : null;
        var message = parts.Log.Read(entry);
        var ttlMs = entry.State == BusState.Scheduled || entry.DueMs == long.MaxValue
            ? message.Properties.TtlMs
            : entry.DueMs - entry.EnqueuedMs;
        var untilMs = held is null ? 0 : held.Owner?.UntilMs ?? held.UntilMs;
        return batch.Add(
            message.Note is null ? message : message with { Note = null }, entry.Offset, entry.DeliveryCount, entry.IsRedelivered,
            new(entry.Sequence, entry.EnqueuedMs, ttlMs, entry.State, held?.Token ?? default, untilMs));
    }

    public PeerReply Browse(BrowseEntity request) => Collect(
        Store.Index.From(request.Part, request.From)
            .Where(entry => entry.IsMessage && (request.SessionId ?? entry.Session?.Id) == entry.Session?.Id),
        request.MaxCount);

    public PeerReply Peek(int maxCount) => Collect(ListReady(Subqueue.Main), maxCount);

    public PeerReply? Get(GetMessages request, long nowMs)
    {
        RequireReceiver(Subqueue.Main, isSession: false);
        var (batch, holder) = (new DeliveryBatch(), parts.Core.OpenHolder(request.Holder));
        while (batch.Notes.Count < request.MaxCount && parts.Core.PeekReady(Subqueue.Main, nowMs) is { } entry
            && (batch.Notes is not [.., var last]
            || (batch.Bytes < request.MaxBytes && (!request.IsContiguous || entry.Offset == last.Offset + 1))))
        {
            parts.Core.HandOut(entry, holder, request.IsAutoAck, nowMs, handed => Add(batch, handed));
        }

        return batch.Notes is [] && parts.Core.IsWaiting ? null : batch.ToReply(Store.Index.ReadyCount);
    }

    public PeerReply? ReceiveDeferred(ReceiveDeferred request, long nowMs)
    {
        RequireReceiver(request.Part, request.Session is not null);
        var owner = request.Session is null ? null : parts.Core.RequireSession(request.Session, nowMs);
        List<BusEntry> entries = [];
        foreach (var sequence in request.Sequences.Distinct())
        {
            var entry = Store.Index.Find(sequence);
            if (entry is { IsMoving: true, State: BusState.Deferred })
            {
                return null;
            }

            if (entry is { State: BusState.Deferred, Part: Subqueue.Main, IsFree: true } && entry.DueMs <= nowMs)
            {
                parts.Core.Locks.OnDue(entry);
            }

            entries.Add(entry is { State: BusState.Deferred, IsFree: true } && entry.Part == request.Part && entry.Session == owner?.Session
                ? entry
                : throw new QueueException(QueueError.MessageNotFound, $"No unlocked deferred message has sequence number {sequence}."));
        }

        if (entries.Sum(static entry => (long)entry.Size) > MaxDeferredBytes)
        {
            throw new QueueException(QueueError.TooLarge, $"The messages exceed {MaxDeferredBytes} bytes. Receive fewer in one call.");
        }

        if (!entries.TrueForAll(parts.Core.MayHandOut))
        {
            return null;
        }

        var batch = new DeliveryBatch();
        entries.ForEach(entry => parts.Core.HandOut(entry, owner, request.Deletes, nowMs, handed => Add(batch, handed)));
        return batch.ToReply(0);
    }

    public PeerReply Renew(RenewLocks request, long nowMs)
    {
        var entries = Array.ConvertAll(request.Tokens, token => parts.Core.Locks.Find(token, nowMs) ?? throw EntityChanges.LockLost());
        return new() { LockedUntilMs = request.Extends ? entries.Min(entry => (long?)parts.Core.Locks.Renew(entry, nowMs)) : null };
    }

    public PeerReply Delete(DeleteOldMessages request)
    {
        var entries = ListReady(request.Part).Where(entry => entry.EnqueuedMs < request.BeforeMs).Take(request.MaxCount).ToList();
        entries.ForEach(Store.Finish);
        return new() { Count = entries.Count };
    }

    public PeerReply Replay(int maxCount)
    {
        if (BusEntityRules.FindTransferError(Store.Settings) is { } error)
        {
            throw error;
        }

        var bytes = 0L;
        var entries = ListReady(Subqueue.DeadLetters).Take(maxCount).TakeWhile(entry => (bytes += entry.Size) - entry.Size < MaxPeekBytes)
            .ToList();
        entries.ForEach(Store.Hold);
        Store.Moves.AddRange(entries.Select(static entry => new BusMove(entry, BusState.Active, Subqueue.Main) { IsReplay = true }));
        return new() { Count = entries.Count };
    }

    public PeerReply GetState(Guid? session, long nowMs) => parts.Core.RequireSession(session, nowMs).Session!.State is { } state
        ? new() { Messages = [parts.Log.Read(state) with { Note = null }] }
        : new();

    public PeerReply ListSessions(ListSessions request) => new()
    {
        SessionIds =
        [
            .. Store.Sessions.All
                .Where(session => request.StateChangedAfterMs is { } ms
                    ? session.State?.EnqueuedMs > ms
                    : session.Ready.Count > 0 || session.Owner?.Held.Count > 0)
                .Select(static session => session.Id).Order(StringComparer.Ordinal).Skip(request.Skip).Take(request.MaxCount),
        ],
    };

    private IEnumerable<BusEntry> ListReady(Subqueue part) =>
        Store.Index.From(part, 0).Where(static entry => entry is { IsFree: true, State: BusState.Active });

    private PeerReply Collect(IEnumerable<BusEntry> entries, int maxCount)
    {
        var batch = new DeliveryBatch();
        foreach (var entry in entries.Take(maxCount).TakeWhile(_ => batch.Bytes < MaxPeekBytes))
        {
            Add(batch, entry, showsLock: false);
        }

        return batch.ToReply(Store.Index.ReadyCount);
    }

    private void RequireReceiver(Subqueue part, bool isSession)
    {
        if (BusEntityRules.FindReceiveError(Store.Settings, part, isSession) is { } error)
        {
            throw error;
        }
    }
}

using ActorBroker.Queues.Bus;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.BusEntities;

/// <summary>Serves the requests that read, lock or delete a Service Bus entity's messages without a consumer's credit.</summary>
/// <remarks>A method returns null if its request must wait, and throws a <see cref="QueueException"/> if it fails.</remarks>
internal sealed class EntityQueries(QueueMailbox mailbox, EntityParts parts)
{
    private const int MaxPeekBytes = 4 << 20;
    private const int MaxDeferredBytes = 64 << 20;
    private const int MaxDeletedInTurn = 16_384;

    /// <summary>The number of session ids that are in memory while they are sorted.</summary>
    private const int MaxSortedIds = 50_000;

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

    public PeerReply? Browse(BrowseEntity request)
    {
        var lane = request.SessionId is null ? BusLanes.Of(request.Part)
            : request.Part == Subqueue.Main ? Store.Sessions.Names.Find(request.SessionId)
            : null;
        var entries = lane is null ? [] : Store.Index.From(lane.Value, request.From);

        // Any unread record but an active message of the main subqueue can have a low sequence number.
        var part = request.Part;
        var isKnown = Store.KnowsAll(part, BusState.Deferred) && Store.KnowsAll(part, BusState.Scheduled)
            && (Store.KnowsAll(part, BusState.Active) || (part == Subqueue.Main && PrecedeUnread(entries, request.MaxCount)));
        return isKnown ? Collect(entries, request.MaxCount) : null;
    }

    public PeerReply? Peek(int maxCount) =>
        Store.Ledger.IsLoaded || PrecedeUnread(ListReady(Subqueue.Main), maxCount) ? Collect(ListReady(Subqueue.Main), maxCount) : null;

    public PeerReply? Get(GetMessages request, long nowMs)
    {
        RequireReceiver(Subqueue.Main, isSession: false);
        var (batch, holder) = (new DeliveryBatch(), parts.Core.OpenHolder(request.Holder));
        while (batch.Notes.Count < request.MaxCount
            && parts.Core.PeekReady(Subqueue.Main, nowMs, request.MaxCount - batch.Notes.Count) is { } entry
            && (batch.Notes is not [.., var last]
            || (batch.Bytes < request.MaxBytes && (!request.IsContiguous || entry.Offset == last.Offset + 1))))
        {
            parts.Core.HandOut(entry, holder, request.IsAutoAck, nowMs, handed => Add(batch, handed));
        }

        return batch.Notes is [] && (parts.Core.IsWaiting || !Store.Ledger.IsLoaded) ? null : batch.ToReply(Store.ReadyCount);
    }

    public PeerReply? ReceiveDeferred(ReceiveDeferred request, long nowMs)
    {
        RequireReceiver(request.Part, request.Session is not null);
        var owner = request.Session is null ? null : parts.Core.RequireSession(request.Session, nowMs);
        List<BusEntry> entries = [];
        foreach (var sequence in request.Sequences.Distinct())
        {
            var entry = Store.Index.Find(sequence);
            if (entry is { IsMoving: true, State: BusState.Deferred } || Store.MayBeUnread(sequence))
            {
                return null;
            }

            if (entry is { State: BusState.Deferred, Part: Subqueue.Main, IsFree: true } && entry.DueMs <= nowMs)
            {
                parts.Core.Locks.OnDue(entry);
            }

            entries.Add(entry is { State: BusState.Deferred, IsFree: true } && entry.Part == request.Part
                && entry.Session == owner?.Session?.Number
                ? entry
                : throw new QueueException(QueueError.MessageNotFound, $"No unlocked deferred message has sequence number {sequence}."));
        }

        if (entries.Sum(static entry => (long)entry.Size) > MaxDeferredBytes)
        {
            throw new QueueException(QueueError.TooLarge, $"The messages exceed {MaxDeferredBytes} bytes. Receive fewer in one call.");
        }

        if (!entries.TrueForAll(entry => parts.Core.MayHandOut(entry)))
        {
            entries.ForEach(Store.Reservation.Request);
            return null;
        }

        var batch = new DeliveryBatch();
        entries.ForEach(entry => parts.Core.HandOut(entry, owner, request.Deletes, nowMs, handed => Add(batch, handed)));
        return batch.ToReply(0);
    }

    public PeerReply? Renew(RenewLocks request, long nowMs)
    {
        if (request.Tokens.Any(token => parts.Core.Locks.MayBeUnread(token, nowMs)))
        {
            return null;
        }

        var entries = Array.ConvertAll(request.Tokens, token => parts.Core.Locks.Find(token, nowMs) ?? throw EntityChanges.LockLost());
        return new() { LockedUntilMs = request.Extends ? entries.Min(entry => (long?)parts.Core.Locks.Renew(entry, nowMs)) : null };
    }

    /// <summary>Deletes some of the messages that had arrived before the request, and replies after the last.</summary>
    public PeerReply? Delete(DeleteOldMessages request, WaitingRequest progress)
    {
        if (!Store.Ledger.IsLoaded)
        {
            return null;
        }

        var entries = Store.Index.From(BusLanes.Of(request.Part), progress.NextSequence)
            .TakeWhile(entry => entry.Sequence <= progress.End && progress.Count < request.MaxCount);
        foreach (var (index, entry) in entries.Index())
        {
            if (index == MaxDeletedInTurn)
            {
                progress.NextSequence = entry.Sequence;
                mailbox.Post();
                return null;
            }

            if (entry is { IsFree: true } and ({ State: BusState.Active } or { IsDelayed: true }) && entry.EnqueuedMs < request.BeforeMs)
            {
                Store.Finish(entry, Exit.Purged);
                progress.Count++;
            }
        }

        return new() { Count = progress.Count };
    }

    public PeerReply? Replay(int maxCount)
    {
        if (!Store.Ledger.IsLoaded)
        {
            return null;
        }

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

    public PeerReply? GetState(Guid? session, long nowMs) =>
        Store.StateOf(parts.Core.RequireSession(session, nowMs).Session!.Number) is { } state
            ? new() { Messages = [parts.Log.Read(state) with { Note = null }] }
            : Store.KnowsAll(Subqueue.Main, BusState.SessionState) ? new() : null;

    public PeerReply? ListSessions(ListSessions request)
    {
        if (!Store.Ledger.IsLoaded)
        {
            return null;
        }

        var ids = Store.Sessions.All
            .Where(session => request.StateChangedAfterMs is { } ms
                ? Store.Index.At(session.StateOffset)?.EnqueuedMs > ms
                : session.Ready > 0 || Store.Sessions.OwnerOf(session.Number)?.Held.Count > 0)
            .Select(session => Store.Sessions.Names.IdOf(session.Number));
        var passCount = (int)Math.Clamp((long)request.Skip + request.MaxCount, 1, MaxSortedIds);
        return new() { SessionIds = [.. Sort(ids, passCount).Skip(request.Skip).Take(request.MaxCount)] };
    }

    /// <summary>Sorts distinct ids in bounded memory. Each pass over them finds the next few.</summary>
    private static IEnumerable<string> Sort(IEnumerable<string> ids, int passCount)
    {
        var lowest = new SortedSet<string>(StringComparer.Ordinal);
        do
        {
            var previous = lowest.Max;
            lowest.Clear();
            foreach (var id in ids.Where(id => string.CompareOrdinal(id, previous) > 0))
            {
                lowest.Add(id);
                if (lowest.Count > passCount)
                {
                    lowest.Remove(lowest.Max!);
                }
            }

            foreach (var id in lowest)
            {
                yield return id;
            }
        }
        while (lowest.Count == passCount);
    }

    private bool PrecedeUnread(IEnumerable<BusEntry> entries, int count) =>
        entries.Take(count).Count(entry => entry.Sequence <= Store.Ledger.KnownEnd) == count;

    private IEnumerable<BusEntry> ListReady(Subqueue part) => part == Subqueue.Main && Store.Settings.RequiresSession
        ? Store.Index.From(BusLanes.Of(part), 0).Where(static entry => entry is { IsFree: true, State: BusState.Active })
        : Store.Index.ReadyIn(BusLanes.Of(part));

    private PeerReply Collect(IEnumerable<BusEntry> entries, int maxCount)
    {
        var batch = new DeliveryBatch();
        foreach (var entry in entries.Take(maxCount).TakeWhile(_ => batch.Bytes < MaxPeekBytes))
        {
            Add(batch, entry, showsLock: false);
        }

        return batch.ToReply(Store.ReadyCount);
    }

    private void RequireReceiver(Subqueue part, bool isSession)
    {
        if (BusEntityRules.FindReceiveError(Store.Settings, part, isSession) is { } error)
        {
            throw error;
        }
    }
}

using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Bus;

/// <summary>Locks, settles and expires an entity's messages. It does no I/O and has no clock.</summary>
internal sealed class BusLocks(BusStore store, QueueCounters counters, Random random)
{
    /// <summary>Locks a message for the entity's lock duration, or until its owner ends.</summary>
    public void Lock(BusEntry entry, BusConsumer? owner, long nowMs)
    {
        var untilMs = nowMs + store.Settings.LockDurationMs;
        store.SetLock(entry, new(LockTokens.Create(entry, untilMs, random), owner) { UntilMs = owner is null ? untilMs : long.MaxValue });
    }

    /// <summary>Returns the message that a token has locked; null if the lock is lost.</summary>
    public BusEntry? Find(Guid token, long nowMs)
    {
        var (sequence, deliveryCount, untilMs) = LockTokens.Read(token);
        var entry = store.Index.Find(sequence);
        if (entry is { HonorsEarlierLock: true, IsFree: true, State: BusState.Active or BusState.Deferred }
            && (byte)entry.DeliveryCount == deliveryCount && untilMs > nowMs && untilMs <= nowMs + store.Settings.LockDurationMs)
        {
            store.SetLock(entry, new(token, null) { UntilMs = untilMs });
        }

        return entry?.Lock is { } held && held.Token == token && Math.Min(held.UntilMs, held.Owner?.UntilMs ?? long.MaxValue) > nowMs
            ? entry
            : null;
    }

    /// <summary>Returns whether a token of an earlier leader may still lock a message that has not been read yet.</summary>
    public bool MayBeUnread(Guid token, long nowMs) =>
        LockTokens.Read(token) is var (sequence, _, untilMs) && untilMs > nowMs && store.MayBeUnread(sequence);

    /// <summary>Extends a timed lock, and returns its end. The lock of a session's message ends with the session's.</summary>
    public long Renew(BusEntry entry, long nowMs)
    {
        var held = entry.Lock!;
        if (held.Owner is null)
        {
            store.SetLock(entry, new(held.Token, null) { UntilMs = nowMs + store.Settings.LockDurationMs });
        }

        return held.Owner?.UntilMs ?? entry.Lock!.UntilMs;
    }

    /// <summary>Returns why a locked message cannot have an outcome; null if it can.</summary>
    public static QueueException? FindError(BusEntry entry, BusOutcome outcome) =>
        outcome == BusOutcome.DeadLetter && entry.Part != Subqueue.Main
            ? new(QueueError.NotAllowed, "A message in a dead-letter queue cannot be dead-lettered again.")
            : null;

    /// <param name="isLogged">Whether even the outcomes that need no record must have one, as in a transaction.</param>
    /// <param name="retryAtMs">See <see cref="LockSettlement.RetryAtMs"/>.</param>
    public void Settle(BusEntry entry, BusOutcome outcome, FieldTable? properties, bool isLogged, long? retryAtMs = null)
    {
        entry.IsRedelivered = true;
        entry.DeliveryCount += outcome is BusOutcome.Abandon or BusOutcome.Defer && entry.DeliveryCount < int.MaxValue ? 1 : 0;
        counters.Acknowledged += outcome == BusOutcome.Complete ? 1 : 0;
        var maxCount = store.Settings.MaxDeliveryCount;
        switch (outcome)
        {
            case BusOutcome.Complete when isLogged:
                store.Move(entry, BusState.Finished, entry.Part);
                break;
            case BusOutcome.Complete:
                store.Finish(entry, Exit.Acknowledged);
                break;
            case BusOutcome.Defer:
                store.Move(entry, BusState.Deferred, entry.Part, properties);
                break;
            case BusOutcome.DeadLetter:
                DeadLetter(entry, properties);
                break;
            case BusOutcome.Abandon when entry is { Part: Subqueue.Main, State: BusState.Active } && entry.DeliveryCount >= maxCount:
                var reason = BusRecords.Reason(
                    store.Settings.Grid is null ? "MaxDeliveryCountExceeded" : "MaxDeliveryAttemptsExceeded",
                    $"Message could not be consumed after {maxCount} delivery attempts.");
                DeadLetter(entry, new([.. properties?.Fields.Where(field => !reason.TryGet(field.Key, out _)) ?? [], .. reason.Fields]));
                break;
            case BusOutcome.Abandon when entry.IsActiveInMain && retryAtMs is { } atMs:
                // A scheduled message does not expire, so it must be active again by then.
                store.Hold(entry);
                store.Moves.Add(new(entry, BusState.Scheduled, entry.Part, properties) { RetryAtMs = Math.Min(atMs, entry.DueMs) });
                break;
            case var _ when isLogged || properties is { Count: > 0 }:
                store.Move(entry, entry.State, entry.Part, properties);
                break;
            default:
                if (outcome == BusOutcome.Abandon)
                {
                    store.Progress.Return(entry.Offset, entry.DeliveryCount);
                }

                store.SetLock(entry, null);
                break;
        }
    }

    public void DeadLetter(BusEntry entry, FieldTable? properties, Subqueue part = Subqueue.DeadLetters)
    {
        counters.DeadLettered++;
        store.Move(entry, BusState.Active, part, properties);
    }

    /// <summary>Acts on an entry whose deadline has passed.</summary>
    public void OnDue(BusEntry entry)
    {
        if (entry.Lock is not null)
        {
            Settle(entry, BusOutcome.Abandon, null, isLogged: false);
        }
        else if (entry.State == BusState.Scheduled)
        {
            store.Move(entry, BusState.Active, Subqueue.Main);
        }
        else if (store.Settings.DeadLettersOnExpiry)
        {
            var reason = store.Settings.Grid is null ? "TTLExpiredException" : "TimeToLiveExceeded";
            DeadLetter(entry, BusRecords.Reason(reason, "The message expired and was dead lettered."));
        }
        else
        {
            counters.Dropped++;
            store.Finish(entry, Exit.Dropped);
        }
    }
}

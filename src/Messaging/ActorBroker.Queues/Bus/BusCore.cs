using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Bus;

/// <summary>Receives the effects of a <see cref="BusCore"/>. The methods must not call the core.</summary>
internal interface IBusOutput
{
    /// <summary>Hands a message to a consumer, and returns its footprint. Without a lock, the message is about to be finished.</summary>
    int Deliver(BusConsumer consumer, BusEntry entry);

    /// <summary>Reports that a consumer has subscribed, and has its session if it wants one.</summary>
    void OnAccepted(BusConsumer consumer);

    /// <summary>Reports that a consumer was rejected, or has been ended.</summary>
    void OnEnded(BusConsumer consumer, QueueException reason);
}

/// <summary>The state machine of a Service Bus entity's consumers. It does no I/O and has no clock.</summary>
internal sealed class BusCore
{
    /// <summary>The number of messages that go to another entity in one step.</summary>
    public const int MaxTransferCount = 2048;

    /// <summary>The number of entries that wait for a write, at which the timers wait too.</summary>
    private const int MaxMoving = 512;

    private const int MaxDueInTurn = 16_384;

    private readonly BusStore store;
    private readonly IBusOutput output;
    private readonly int maxLocks;
    private readonly Dictionary<Guid, BusConsumer> consumers = [];
    private readonly ConsumerRotation[] rotations = [new(false, false), new(false, false), new(false, false)];

    /// <summary>The consumers that name their session, and wait for the proof that this node is the leader.</summary>
    private readonly List<BusConsumer> claims = [];

    public BusCore(BusStore store, IBusOutput output, int maxLocks, Random random)
    {
        (this.store, this.output, this.maxLocks) = (store, output, maxLocks);
        Locks = new(store, Counters, random);
    }

    /// <summary>Gets or sets whether an operator has paused the deliveries. Dead letters can still be received.</summary>
    public bool IsDeliveryPaused { get; set; }

    /// <inheritdoc cref="QueueCore.HasMemory"/>
    public Func<int, int, bool> HasMemory { get; init; } = static (_, _) => true;

    public BusLocks Locks { get; }

    public QueueCounters Counters { get; } = new();

    public int ConsumerCount { get; private set; }

    /// <summary>Gets the time at which <see cref="Advance"/> has work, unless it waits for a write.</summary>
    public long NextDeadlineMs => Math.Min(
        MayMove ? store.Index.NextDue.AtMs : long.MaxValue,
        Math.Min(store.Sessions.NextToExpire?.UntilMs ?? long.MaxValue, store.Reservation.NextChangeMs));

    /// <summary>Gets whether the last <see cref="Advance"/> has left something for after the next write of the progress.</summary>
    public bool IsWaiting { get; private set; }

    /// <summary>Gets or sets the number of moving entries that wait for another entity, and must not hold up the timers.</summary>
    public int TransferCount { get; set; }

    /// <summary>Gets whether more entries may wait for a write.</summary>
    public bool MayMove => store.Index.MovingCount - TransferCount < MaxMoving;

    public BusConsumer? Find(Guid id) => consumers.GetValueOrDefault(id);

    /// <summary>Adds a consumer. The output gets its acceptance or its end, for a session possibly later.</summary>
    public void Subscribe(Guid id, ConsumerTraits traits, long nowMs)
    {
        // A node can restore a consumer before the end of its old channel has arrived.
        Release(id);
        var consumer = new BusConsumer(id, traits);
        var rotation = rotations[(int)consumer.Part];
        if (FindError(consumer) is { } error)
        {
            output.OnEnded(consumer, error);
            return;
        }

        (consumers[id], consumer.Holder.IsSubscribed) = (consumer, true);
        ConsumerCount++;
        if (traits.Bus is not { IsSession: true } access)
        {
            rotation.Add(consumer.Holder);
            output.OnAccepted(consumer);
        }
        else if (access.SessionId is null)
        {
            store.Sessions.Wait(consumer, nowMs + access.WaitMs);
        }
        else
        {
            claims.Add(consumer);
        }
    }

    /// <summary>Adds a consumer of an earlier channel or leader with its session, or returns why that is not possible.</summary>
    public QueueException? Restore(Guid id, ConsumerTraits traits, long sessionEndMs, long nowMs)
    {
        var consumer = new BusConsumer(id, traits);
        var sessionId = traits.Bus is { IsSession: true } access ? access.SessionId : null;
        var isLost = sessionId is not null && (sessionEndMs <= nowMs || store.Sessions.IsLocked(sessionId));
        if ((isLost ? SessionLost() : FindError(consumer)) is { } error)
        {
            return error;
        }

        consumers.Add(id, consumer);
        consumer.Holder.IsSubscribed = true;
        ConsumerCount++;
        if (sessionId is null)
        {
            rotations[(int)consumer.Part].Add(consumer.Holder);
        }
        else
        {
            store.Sessions.Lock(consumer, sessionId, sessionEndMs);
        }

        return null;
    }

    /// <summary>Ends a consumer without counting its deliveries, before its client's claim is applied.</summary>
    public void Withdraw(Guid id)
    {
        if (Find(id) is { } consumer)
        {
            Remove(consumer, BusOutcome.Release);
        }
    }

    public void Grant(Guid id, long messages, long bytes)
    {
        if (Find(id) is not { Holder: var holder } consumer)
        {
            return;
        }

        (holder.Credit, holder.ByteCredit) = (holder.Credit + messages, holder.ByteCredit + bytes);
        if (consumer.Session is not null)
        {
            store.Sessions.Changed.Add(consumer);
        }
        else if (consumer.Access?.IsSession != true)
        {
            rotations[(int)consumer.Part].Offer(holder);
        }
    }

    /// <summary>Stops a consumer's deliveries. It keeps its messages and its session until it is released.</summary>
    public void Cancel(Guid id)
    {
        if (Find(id) is { Holder.IsSubscribed: true } consumer)
        {
            if (consumer.Access?.IsSession != true)
            {
                rotations[(int)consumer.Part].Remove(consumer.Holder);
            }

            consumer.Holder.IsSubscribed = false;
            ConsumerCount--;
        }
    }

    /// <summary>Ends a consumer, its session's lock, and the locks that depend on it. Timed locks continue.</summary>
    public void Release(Guid id)
    {
        if (Find(id) is { } consumer)
        {
            Remove(consumer, consumer.Access is null ? BusOutcome.Abandon : BusOutcome.Release);
        }
    }

    /// <summary>Ends the consumers that the entity's new settings do not permit.</summary>
    public void CheckConsumers()
    {
        foreach (var consumer in consumers.Values.Where(static one => one.Holder.IsSubscribed).ToList())
        {
            if (BusEntityRules.FindReceiveError(store.Settings, consumer.Part, consumer.Access?.IsSession == true) is { } error)
            {
                Release(consumer.Id);
                output.OnEnded(consumer, error);
            }
        }
    }

    /// <summary>Returns the consumer with a session's lock.</summary>
    /// <exception cref="QueueException">The lock is lost.</exception>
    public BusConsumer RequireSession(Guid? id, long nowMs) =>
        id is { } known && Find(known) is { Session: not null } consumer && consumer.UntilMs > nowMs ? consumer : throw SessionLost();

    public long RenewSession(BusConsumer consumer, long nowMs)
    {
        store.Sessions.SetDeadline(consumer, nowMs + store.Settings.LockDurationMs);
        return consumer.UntilMs;
    }

    /// <summary>Ends locks, activates and expires messages, grants sessions, and delivers.</summary>
    public void Advance(long nowMs)
    {
        IsWaiting = false;
        store.Index.KnowsSchedules |= store.KnowsAll(Subqueue.Main, BusState.Scheduled);
        while (store.Settings.RequiresSession && MayMove && store.Index.FirstIn(BusLanes.Strays) is { } stray)
        {
            Locks.DeadLetter(stray, BusRecords.MissingSession);
        }

        while (store.Sessions.NextToExpire is { Session: not null } owner && owner.UntilMs <= nowMs)
        {
            Expire(owner);
        }

        for (var count = 0; count < MaxDueInTurn && MayMove && store.Index.NextDue is var due && due.AtMs <= nowMs; count++)
        {
            Locks.OnDue(store.Index.At(due.Offset)!);
        }

        GrantSessions(nowMs);
        while (store.Sessions.NextToExpire is { } consumer && consumer.UntilMs <= nowMs)
        {
            Expire(consumer);
        }

        for (var part = Subqueue.Main; part <= Subqueue.TransferDeadLetters; part++)
        {
            DeliverFrom(part, nowMs);
        }

        store.Sessions.Changed.RemoveWhere(consumer => DeliverSession(consumer, nowMs));
        var next = store.Settings.RequiresSession ? 0
            : Math.Min(store.Index.FirstIn(BusLanes.Of(Subqueue.Main))?.Sequence - 1 ?? long.MaxValue, store.Ledger.KnownEnd);
        store.Reservation.Review(next, store.Forwards ? 2 * MaxTransferCount : CreditOf(Subqueue.Main), nowMs);
    }

    /// <summary>Returns whether a message may leave the entity now. If not, a write is requested that will allow it.</summary>
    /// <param name="count">The number of messages of its lane that the write should allow.</param>
    public bool MayHandOut(BusEntry entry, long count = 1)
    {
        if (store.Reservation.TryUse(entry))
        {
            return true;
        }

        if (count > 1 && !store.Progress.IsWriting)
        {
            foreach (var next in store.Index.ReadyIn(entry.Lane, entry.Sequence).Take((int)Math.Min(count, BusReservation.MaxCount)))
            {
                store.Reservation.Request(next);
            }
        }

        IsWaiting = true;
        return false;
    }

    /// <summary>Returns the next message of a part if it can be delivered now.</summary>
    /// <param name="count">The number of messages that the caller wants.</param>
    public BusEntry? PeekReady(Subqueue part, long nowMs, long count = 1) =>
        store.Index.FirstIn(BusLanes.Of(part)) is { } entry && IsDeliverable(entry, nowMs) && MayHandOut(entry, count) ? entry : null;

    /// <summary>Returns the holder of a client that gets messages on request.</summary>
    public BusConsumer OpenHolder(Guid id) => Find(id) ?? (consumers[id] = new(id, new()));

    /// <summary>Locks or finishes a message, and returns what <paramref name="deliver"/> has returned for it.</summary>
    /// <param name="owner">The consumer with which the lock ends; null for a timed lock.</param>
    /// <param name="isPushed">Whether it goes to a subscribed consumer.</param>
    public int HandOut(BusEntry entry, BusConsumer? owner, bool finishes, long nowMs, Func<BusEntry, int> deliver, bool isPushed = false)
    {
        if (!finishes)
        {
            Locks.Lock(entry, owner, nowMs);
        }

        var bytes = deliver(entry);
        Counters.CountDeliveries(1, isPushed, finishes);
        Counters.Redelivered += entry.IsRedelivered ? 1 : 0;
        store.Messages.Evict(entry);
        if (finishes)
        {
            store.Finish(entry, Exit.Delivered);
        }

        return bytes;
    }

    private static QueueException SessionLost() =>
        new(QueueError.SessionLockLost, "The session lock has expired or was released. Accept the session again.");

    private QueueException? FindError(BusConsumer consumer)
    {
        var rotation = rotations[(int)consumer.Part];
        return BusEntityRules.FindReceiveError(store.Settings, consumer.Part, consumer.Access?.IsSession == true)
            ?? (rotation.HasExclusive || (consumer.Holder.Traits.IsExclusive && rotation.Count > 0)
                ? new(QueueError.AccessRefused, $"{store.Settings.Description} in exclusive use")
                : null);
    }

    private long CreditOf(Subqueue part) => rotations[(int)part].SumCredit(BusReservation.MaxCount);

    private bool IsDeliverable(BusEntry entry, long nowMs) =>
        !(IsDeliveryPaused && entry.Part == Subqueue.Main)
        && store.Index.MayLeave(entry, nowMs) && store.Index.LockedCount < maxLocks && HasMemory(entry.Size, store.Index.LockedCount);

    private void Expire(BusConsumer consumer)
    {
        var reason = consumer.Session is null ? new(QueueError.TimedOut, "No session became available in time.") : SessionLost();
        Remove(consumer, BusOutcome.Abandon);
        output.OnEnded(consumer, reason);
    }

    private void Remove(BusConsumer consumer, BusOutcome outcome)
    {
        Cancel(consumer.Id);
        foreach (var entry in consumer.Held.Values.ToList())
        {
            Locks.Settle(entry, outcome, null, isLogged: false);
        }

        store.Sessions.Release(consumer);
        claims.Remove(consumer);
        consumers.Remove(consumer.Id);
    }

    private void GrantSessions(long nowMs)
    {
        if (store.Progress.NeedsConfirmation && (claims.Count > 0 || store.Sessions.NextMatch is not null))
        {
            store.Progress.IsUrgent = IsWaiting = true;
            return;
        }

        for (; claims is [var consumer, ..]; claims.Remove(consumer))
        {
            if (!store.Sessions.IsLocked(consumer.Access!.SessionId!))
            {
                Accept(consumer, consumer.Access.SessionId!, nowMs);
            }
            else
            {
                Remove(consumer, BusOutcome.Release);
                output.OnEnded(
                    consumer, new(QueueError.ResourceLocked, $"Another receiver has locked session '{consumer.Access.SessionId}'."));
            }
        }

        while (store.Sessions.NextMatch is var (waiter, next))
        {
            Accept(waiter, store.Sessions.Names.IdOf(next), nowMs);
        }
    }

    private void Accept(BusConsumer consumer, string session, long nowMs)
    {
        store.Sessions.Lock(consumer, session, nowMs + store.Settings.LockDurationMs);
        output.OnAccepted(consumer);
    }

    private void DeliverFrom(Subqueue part, long nowMs)
    {
        var rotation = rotations[(int)part];
        for (var credit = CreditOf(part); rotation.Peek() is { } holder && PeekReady(part, nowMs, credit) is { } entry; credit--)
        {
            var consumer = consumers[holder.Id];
            rotation.Charge(holder, Deliver(consumer, entry, consumer.Access is null ? consumer : null, nowMs));
        }
    }

    /// <returns>False if the deliveries must continue later, without another change of the session.</returns>
    private bool DeliverSession(BusConsumer consumer, long nowMs)
    {
        var session = consumer.Session!.Number;
        while (consumer.Holder.HasCredit && store.Sessions.Get(session).Returning == 0 && store.Index.FirstIn(session) is { } entry)
        {
            if (!IsDeliverable(entry, nowMs) || !MayHandOut(entry, consumer.Holder.Credit))
            {
                return false;
            }

            var bytes = Deliver(consumer, entry, consumer, nowMs);
            (consumer.Holder.Credit, consumer.Holder.ByteCredit) = (consumer.Holder.Credit - 1, consumer.Holder.ByteCredit - bytes);
        }

        return true;
    }

    private int Deliver(BusConsumer consumer, BusEntry entry, BusConsumer? owner, long nowMs) =>
        HandOut(entry, owner, consumer.Holder.Traits.IsAutoAck, nowMs, handed => output.Deliver(consumer, handed), isPushed: true);
}

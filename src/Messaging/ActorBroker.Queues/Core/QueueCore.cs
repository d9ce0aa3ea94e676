using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Core;

internal enum Settlement
{
    Acknowledge,
    Requeue,

    /// <summary>Dead-letters the message, or drops it if the queue has no dead-letter exchange.</summary>
    Reject,

    /// <summary>Requeues a message that an operator has only examined, without counting towards its delivery limit.</summary>
    Restore,

    /// <summary>Returns a message that no client has seen to its place, without flagging it.</summary>
    Unseen,
}

/// <summary>Hands a message to a consumer, and returns its footprint, which is charged to the consumer's byte credit.</summary>
internal delegate int DeliveryHandler(MessageHolder consumer, QueueEntry entry);

/// <summary>The state machine of a queue. It does no I/O and has no clock. See docs/internals/queues.md.</summary>
internal sealed class QueueCore : IProgressSource
{
    /// <summary>The number of unsent dead letters at which expiry and length limits wait.</summary>
    private const int MaxDying = 4096;

    /// <summary>The number of returned messages whose order a checkpoint has. The others get their original places.</summary>
    private const int MaxStoredReturns = 1024;

    private readonly QueueProgress? progress;
    private readonly int maxHeld;
    private readonly ReadyEntries ready;
    private readonly ConsumerRotation consumers;
    private readonly Dictionary<Guid, MessageHolder> holders = [];
    private readonly Dictionary<long, DeathReason> rejected = [];
    private long dyingBytes;

    /// <summary>The time since which a consumer has waited only for a write. The wait must not make its messages expire.</summary>
    private long stalledMs = long.MaxValue;

    /// <summary>The time at which the head was last found to be due, and had to wait for a write.</summary>
    private long dueMs = long.MinValue;

    /// <param name="progress">Null for a transient queue.</param>
    /// <param name="priorityWindow">The number of ranges that may be stored for messages that have overtaken a backlog.</param>
    public QueueCore(QueueSettings settings, long startOffset, QueueProgress? progress, int maxHeld, int priorityWindow)
    {
        this.progress = progress;
        this.maxHeld = maxHeld;
        Settings = settings;
        ready = new(settings.IsQuorum, settings.MaxPriority) { Rotation = progress?.Inherited?.Rotation ?? 0 };
        consumers = new(settings.HasSingleActiveConsumer, settings.IsQuorum);
        Window = new(ready, startOffset, progress, priorityWindow);
        Annotations = new(progress?.Inherited?.Annotations ?? []);
        Reservation = progress is null ? null : new(progress, Window, ready, consumers);
    }

    /// <summary>Gets or sets the settings. A policy cannot change the type, the priorities or the consumer mode.</summary>
    public QueueSettings Settings { get; set; }

    public QueueWindow Window { get; }

    public EntryAnnotations Annotations { get; }

    /// <summary>Gets the reservation of a durable queue.</summary>
    public DeliveryReservation? Reservation { get; }

    /// <summary>Gets or sets whether no message may leave, because the next one is not known yet or the node is stopping.</summary>
    public bool IsPaused { get; set; }

    /// <summary>Gets or sets whether an operator has paused the deliveries. Messages still expire and overflow.</summary>
    public bool IsDeliveryPaused { get; set; }

    /// <summary>Gets or sets whether there is memory for a delivery of a size, given the number of held messages.</summary>
    public Func<int, int, bool> HasMemory { get; set; } = static (_, _) => true;

    public long CountedEnd => Window.CountedEnd;

    public long StartOffset => Window.StartOffset;

    public long ReadyCount => ready.Count + Window.TailCount;

    public long ReadyBytes => ready.Bytes + Window.TailBytes;

    public int HeldCount { get; private set; }

    /// <summary>Gets the number of dead letters that are not yet stored at their destinations.</summary>
    public int DyingCount => Window.EntryCount - ready.Count - HeldCount;

    /// <summary>Gets the dead letters that count towards a limit at which publishes are rejected, as in RabbitMQ.</summary>
    public (int Count, long Bytes) Retained => Settings.RetainsDeadLetters ? (DyingCount, dyingBytes) : default;

    public int ConsumerCount => consumers.Count;

    public QueueCounters Counters { get; } = new();

    /// <summary>Gets the dead letters to send. Each must then be passed to <see cref="Finish"/>.</summary>
    public Queue<(QueueEntry Entry, DeathReason Reason)> DeadLetters { get; } = [];

    public QueueEntry? Head => ready.Peek();

    public bool HasMessageToGet => ready.Count > 0 && MayHandOut;

    /// <summary>Gets the ready entries in no particular order.</summary>
    public IEnumerable<QueueEntry> Ready => ready.All;

    /// <summary>Gets whether the next message may be in the tail, so that more must be loaded first.</summary>
    public bool NeedsMessages => Window.NextToLoad is not null;

    /// <summary>Gets or sets whether messages outlive their deadlines, because the clock may be wrong.</summary>
    public bool IsExpirySuspended { get; set; }

    /// <summary>Gets the time at which the head expires, if that can be acted on.</summary>
    public long NextExpiryMs => Head is { } head && DeadLetters.Count < MaxDying ? ExpiryOf(head) : long.MaxValue;

    private bool MayHandOut => HeldCount < maxHeld && !IsDeliveryPaused;

    /// <summary>Returns whether further messages would exceed a length limit.</summary>
    public bool WouldOverflow(long count, long bytes) =>
        ReadyCount + count > Settings.MaxLength || ReadyBytes + bytes > Settings.MaxLengthBytes;

    /// <returns>False if the queue has an exclusive consumer, or if this one is exclusive and the queue has others.</returns>
    public bool TrySubscribe(Guid id, ConsumerTraits traits, long rank = 0)
    {
        if (consumers.HasExclusive || (traits.IsExclusive && consumers.Count > 0))
        {
            return false;
        }

        consumers.Add(holders[id] = new(id, traits) { Rank = rank });
        return true;
    }

    public void Grant(Guid id, long messages, long bytes)
    {
        if (holders.TryGetValue(id, out var consumer))
        {
            (consumer.Credit, consumer.ByteCredit) = (consumer.Credit + messages, consumer.ByteCredit + bytes);
            consumers.Offer(consumer);
        }
    }

    /// <summary>Withdraws a consumer's credit for messages.</summary>
    public void Drain(Guid id) => Grant(id, -holders.GetValueOrDefault(id)?.Credit ?? 0, 0);

    /// <summary>Stops a consumer's deliveries. It keeps its messages until it settles or releases them.</summary>
    public void Cancel(Guid id)
    {
        if (holders.TryGetValue(id, out var consumer))
        {
            consumers.Remove(consumer);
        }
    }

    /// <summary>Cancels a consumer, and returns its messages to the queue.</summary>
    public void Release(Guid id, Settlement settlement = Settlement.Requeue)
    {
        Cancel(id);
        foreach (var offset in holders.GetValueOrDefault(id)?.Held.Keys.Order().ToList() ?? [])
        {
            holders[id].Held.Remove(offset, out var entry);
            HeldCount--;
            Settle(entry!, settlement);
        }

        holders.Remove(id);
    }

    /// <summary>Restores the previous leader's returns and rejections, once their entries are loaded.</summary>
    public void Inherit(QueueCheckpoint checkpoint)
    {
        var offsets = checkpoint.Offsets.ToHashSet();
        var entries = ready.Remove(entry => offsets.Contains(entry.Offset));
        foreach (var (offset, reason) in checkpoint.Rejected.Where(one => entries.ContainsKey(one.Key)))
        {
            entries[offset].MayBeDeadLettered = true;
            Reservation!.OnDelivered(entries[offset]);
            Reject(entries[offset], reason);
        }

        foreach (var (offset, behind) in checkpoint.Returns.Where(one => entries.ContainsKey(one.Key)))
        {
            entries[offset].IsRedelivered = true;
            Reservation!.OnDelivered(entries[offset]);
            ready.Return(entries[offset], behind);
        }
    }

    /// <summary>Takes ready entries that clients claim. The caller must hold or settle each of them.</summary>
    public Dictionary<long, QueueEntry> TakeClaimed(Func<QueueEntry, bool> isClaimed)
    {
        var taken = ready.Remove(isClaimed);
        foreach (var entry in taken.Values)
        {
            entry.IsClaimed = true;
            Reservation?.OnDelivered(entry);
        }

        return taken;
    }

    /// <summary>Gives a claimed entry back to its holder.</summary>
    public void Hold(Guid id, QueueEntry entry)
    {
        var holder = OpenHolder(id);
        holder.Held.Add(entry.Offset, entry);
        HeldCount++;
        consumers.Resume(holder);
    }

    public bool IsHeld(long offset) => holders.Values.Any(holder => holder.Held.ContainsKey(offset));

    /// <returns>False if the consumer does not hold the message.</returns>
    public bool Settle(Guid id, long offset, Settlement settlement, FieldTable? annotations = null)
    {
        if (!holders.TryGetValue(id, out var holder) || !holder.Held.Remove(offset, out var entry))
        {
            return false;
        }

        HeldCount--;
        Reservation?.Turnover.Add();
        Settle(entry, settlement, annotations);
        return true;
    }

    /// <summary>Settles an entry that is neither ready nor held.</summary>
    public void Settle(QueueEntry entry, Settlement settlement, FieldTable? annotations = null)
    {
        if (annotations is not null)
        {
            Annotations.Add(entry.Offset, annotations);
            progress?.MarkChanged();
        }

        switch (settlement)
        {
            case Settlement.Acknowledge:
                Finish(entry, Exit.Acknowledged);
                break;
            case Settlement.Unseen:
                ready.Return(entry);
                break;
            case Settlement.Reject:
                Reject(entry, DeathReason.Rejected);
                break;
            case Settlement.Requeue when entry.Returns >= Settings.DeliveryLimit:
                Reject(entry, DeathReason.DeliveryLimit);
                entry.Returns++;
                break;
            default:
                if (settlement == Settlement.Requeue)
                {
                    entry.Returns++;
                    progress?.Return(entry);
                }

                entry.IsRedelivered = true;
                entry.MayBeDeadLettered = false;
                Reservation?.OnReturned(entry);
                var goesBack = settlement == Settlement.Requeue && Settings is { IsQuorum: true, DeliveryLimit: null };
                ready.Return(entry, goesBack ? CountedEnd : 0);
                break;
        }
    }

    /// <summary>Dead-letters or drops an entry that a consumer has given up.</summary>
    private void Reject(QueueEntry entry, DeathReason reason)
    {
        if (Reservation is not null && Settings.DeadLetterExchange is not null)
        {
            if (rejected.Count < MaxDying)
            {
                rejected.Add(entry.Offset, reason);
            }
            else
            {
                progress!.Reject(entry.Offset, reason);
            }

            Reservation.OnReturned(entry);
        }

        Discard(entry, reason);
    }

    /// <summary>Delivers, expires and drops messages, until nothing is left to do or <see cref="NeedsMessages"/> is true.</summary>
    public void Advance(long nowMs, DeliveryHandler deliver)
    {
        Invariant.Check(HeldCount >= 0 && DyingCount >= DeadLetters.Count);
        var offeredMs = Math.Min(stalledMs, nowMs);
        var delivered = Counters.Delivered;
        stalledMs = long.MaxValue;
        while (!IsPaused && !NeedsMessages && Head is { } head)
        {
            if (head.StoredRejection is { } rejection)
            {
                head.MayBeDeadLettered = true;
                Discard(ready.Dequeue(), rejection);
                continue;
            }

            // A message with a TTL of 0 is delivered if a consumer is waiting for it.
            var expiryMs = ExpiryOf(head);
            if (expiryMs >= offeredMs && MayHandOut && consumers.Peek() is { } consumer && HasMemory(head.Size, HeldCount))
            {
                if (Reservation?.MayDeliver(head) == false)
                {
                    stalledMs = !progress!.StoresCheckpoints ? long.MaxValue : Counters.Delivered == delivered ? offeredMs : nowMs;
                    return;
                }

                consumers.Charge(consumer, HandOut(consumer, consumer.Traits.IsAutoAck, deliver));
            }
            else if (IsDue(head, nowMs) && (Settings.DeadLetterExchange is null || MayDeadLetter(head, nowMs)))
            {
                Discard(ready.Dequeue(), expiryMs <= nowMs ? DeathReason.Expired : DeathReason.MaxLength);
            }
            else
            {
                return;
            }
        }
    }

    /// <summary>Returns whether the counts are about to change, because <see cref="Advance"/> waits for a load or a write.</summary>
    public bool IsSettling(long nowMs) => IsPaused || NeedsMessages || (Head is { } head && (IsDue(head, nowMs)
        ? DeadLetters.Count < MaxDying
        : MayHandOut && consumers.Peek() is not null && HasMemory(head.Size, HeldCount)));

    /// <summary>Returns whether <see cref="TryGet"/> must wait for a write or for more messages to be loaded.</summary>
    /// <param name="count">The number of messages that the write should allow.</param>
    public bool MustWait(long nowMs, int count = 1)
    {
        if (!IsPaused && !IsDeliveryPaused && !NeedsMessages && Head is { } next && Reservation?.MayDeliver(next) == false)
        {
            Reservation.Request(count);
            return true;
        }

        return IsPaused || NeedsMessages || NextExpiryMs <= nowMs || Head?.StoredRejection is not null;
    }

    /// <summary>Hands the head to a client that is not a consumer.</summary>
    public bool TryGet(Guid id, bool isAutoAck, long nowMs, DeliveryHandler deliver)
    {
        if (IsDeliveryPaused || MustWait(nowMs) || Head is not { } head || ExpiryOf(head) <= nowMs || (!isAutoAck && HeldCount >= maxHeld))
        {
            return false;
        }

        HandOut(OpenHolder(id), isAutoAck, deliver);
        return true;
    }

    /// <summary>Finishes all ready messages that are counted, and returns their number.</summary>
    public long Purge()
    {
        var count = ReadyCount;
        while (ready.Count > 0)
        {
            Finish(ready.Dequeue(), Exit.Purged);
        }

        Window.FinishTails();
        return count;
    }

    /// <summary>Finishes the ready entries with some offsets.</summary>
    public void Purge(HashSet<long> offsets) =>
        ready.Remove(entry => offsets.Contains(entry.Offset)).Values.ToList().ForEach(entry => Finish(entry, Exit.Purged));

    /// <summary>The only way in which a loaded message leaves the queue.</summary>
    public void Finish(QueueEntry entry, Exit reason)
    {
        Counters.Acknowledged += reason == Exit.Acknowledged ? 1 : 0;
        Counters.DeadLettered += reason == Exit.Moved ? 1 : 0;
        Counters.Dropped += reason is Exit.Dropped or Exit.Lost ? 1 : 0;
        Window.Finish(entry);
        dyingBytes -= entry.IsDying ? entry.Size : 0;
        rejected.Remove(entry.Offset);
        Annotations.Remove(entry.Offset);
        Reservation?.Seen.Remove(entry.Offset);
    }

    /// <summary>Drops an entry's message from memory if the log has it.</summary>
    public void Evict(QueueEntry entry)
    {
        if (progress is not null)
        {
            Window.Evict(entry);
        }
    }

    /// <inheritdoc cref="QueueProgress.BeginWrite"/>
    public ShareProgressState BeginWrite()
    {
        if (progress!.StoresCheckpoints)
        {
            Reservation!.BeginWrite(dueMs == long.MinValue ? [] : ListDue(dueMs), Settings.IsQuorum);
            dueMs = long.MinValue;
        }

        var finishedCount = CountedEnd - StartOffset - Window.EntryCount - Window.TailCount;
        Invariant.Check(finishedCount >= 0);
        var checkpoint = Window.BeginWrite() with
        {
            Rejected = [.. rejected],
            Returns = [.. ready.Returns.Take(MaxStoredReturns)],
            Rotation = ready.Rotation,
            Seen = [.. Reservation!.Seen],
            Annotations = Annotations.BeginWrite(StartOffset),
        };
        return progress.BeginWrite(StartOffset, int.CreateSaturating(finishedCount), checkpoint);
    }

    /// <summary>Releases the memory that an idle queue does not need.</summary>
    public void TrimExcess()
    {
        ready.TrimExcess();
        DeadLetters.TrimExcess();
        foreach (var holder in holders.Values)
        {
            holder.Held.TrimExcess();
        }

        if (progress is not null)
        {
            Window.EvictAll();
            progress.Forget(Window.LoadedEnd);
        }
    }

    private long ExpiryOf(QueueEntry entry) => IsExpirySuspended
        ? long.MaxValue
        : Math.Min(entry.ExpiresMs, entry.EnqueuedMs + Settings.MessageTtlAt(entry.EnqueuedMs) ?? long.MaxValue);

    private bool IsDue(QueueEntry head, long nowMs) =>
        ExpiryOf(head) <= nowMs || (Settings.Overflow == OverflowMode.DropHead && WouldOverflow(0, 0));

    private bool MayDeadLetter(QueueEntry head, long nowMs)
    {
        if (DeadLetters.Count < MaxDying && Reservation?.MayDeadLetter(head) == false)
        {
            dueMs = nowMs;
            return false;
        }

        return DeadLetters.Count < MaxDying;
    }

    /// <summary>Returns the head, and the following entries that have expired or exceed a length limit.</summary>
    private IEnumerable<QueueEntry> ListDue(long nowMs)
    {
        var (count, bytes) = (0L, 0L);
        foreach (var entry in Window.Levels.SelectMany(level => ready.FreshOf(level.Index)).Take(MaxDying))
        {
            if (ExpiryOf(entry) > nowMs && !(Settings.Overflow == OverflowMode.DropHead && WouldOverflow(-count, -bytes)))
            {
                break;
            }

            count++;
            bytes += entry.Size;
            yield return entry;
        }

        if (Head is { } head)
        {
            yield return head;
        }
    }

    private MessageHolder OpenHolder(Guid id) => holders.GetValueOrDefault(id) ?? (holders[id] = new(id, new()));

    private int HandOut(MessageHolder holder, bool isAutoAck, DeliveryHandler deliver)
    {
        var entry = ready.Dequeue();
        entry.IsRedelivered |= Reservation?.IsFlagged(entry) == true;
        Reservation?.OnDelivered(entry);
        if (isAutoAck || !holder.IsSubscribed)
        {
            Reservation?.Turnover.Add();
        }

        var bytes = deliver(holder, entry);
        Counters.CountDeliveries(1, holder.IsSubscribed, isAutoAck);
        Counters.Redelivered += entry.IsRedelivered ? 1 : 0;
        if (isAutoAck)
        {
            Finish(entry, Exit.Delivered);
            return bytes;
        }

        holder.Held.Add(entry.Offset, entry);
        HeldCount++;
        Evict(entry);
        return bytes;
    }

    private void Discard(QueueEntry entry, DeathReason reason)
    {
        if (Settings.DeadLetterExchange is null)
        {
            Finish(entry, Exit.Dropped);
        }
        else
        {
            Reservation?.OnDeadLettered(entry, reason);
            entry.IsDying = true;
            dyingBytes += entry.Size;
            DeadLetters.Enqueue((entry, reason));
        }
    }
}

/// <summary>The totals of a queue since its leader took over.</summary>
internal sealed record QueueCounters
{
    public long Published { get; set; }

    /// <summary>Gets or sets all deliveries. Those that the next three counters lack went to consumers that acknowledge.</summary>
    public long Delivered { get; set; }

    /// <summary>Gets or sets the deliveries to consumers that do not acknowledge.</summary>
    public long PushedAutoAck { get; set; }

    /// <summary>Gets or sets the messages that clients have requested, and must acknowledge.</summary>
    public long Pulled { get; set; }

    public long PulledAutoAck { get; set; }

    public long Redelivered { get; set; }

    public long Acknowledged { get; set; }

    public long DeadLettered { get; set; }

    /// <summary>Gets or sets the messages that expired, overflowed or were rejected, and reached no dead-letter queue.</summary>
    public long Dropped { get; set; }

    /// <summary>Gets or sets the publishes that were rejected because the queue was full.</summary>
    public long Overflowed { get; set; }

    public void CountDeliveries(int count, bool isPushed, bool isAutoAck)
    {
        Delivered += count;
        PushedAutoAck += isPushed && isAutoAck ? count : 0;
        Pulled += !isPushed && !isAutoAck ? count : 0;
        PulledAutoAck += !isPushed && isAutoAck ? count : 0;
    }
}

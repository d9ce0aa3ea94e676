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
}

/// <summary>Hands a message to a consumer, and returns its footprint, which is charged to the consumer's byte credit.</summary>
internal delegate int DeliveryHandler(MessageHolder consumer, QueueEntry entry);

/// <summary>The state machine of a queue. It does no I/O and has no clock. See docs/internals/queues.md.</summary>
/// <remarks>
/// Messages below <see cref="LoadedEnd"/> are entries of the window. Those from there to <see cref="CountedEnd"/>, the tail, are only
/// counted, so that a backlog costs no memory.
/// </remarks>
/// <param name="progress">Null for a transient queue, whose window has all its messages.</param>
internal sealed class QueueCore(QueueSettings settings, long startOffset, QueueProgress? progress, int maxHeld, int priorityWindow)
    : IProgressSource
{
    /// <summary>The number of pending dead letters at which expiry and length limits wait.</summary>
    private const int MaxDying = 4096;

    private readonly OpenEntries open = new();
    private readonly ReadyEntries ready = new(settings.IsQuorum, settings.MaxPriority);
    private readonly ConsumerRotation consumers = new(settings.HasSingleActiveConsumer, settings.IsQuorum);
    private readonly Dictionary<Guid, MessageHolder> holders = [];
    private long tailCount;
    private long tailBytes;
    private long tailPrioritized;

    /// <summary>Gets or sets the settings. A policy cannot change the type, the priorities or the consumer mode.</summary>
    public QueueSettings Settings { get; set; } = settings;

    public long LoadedEnd { get; private set; } = startOffset;

    public long CountedEnd { get; private set; } = startOffset;

    /// <summary>Gets the lowest offset that is not finished.</summary>
    public long StartOffset => open.First?.Offset ?? LoadedEnd;

    public long ReadyCount => ready.Count + tailCount;

    public long ReadyBytes => ready.Bytes + tailBytes;

    public int HeldCount { get; private set; }

    /// <summary>Gets the number of dead letters that are not yet stored at their destinations.</summary>
    public int DyingCount => open.Count - ready.Count - HeldCount;

    public int ConsumerCount => consumers.Count;

    public long MemoryBytes => open.MemoryBytes;

    public QueueCounters Counters { get; } = new();

    /// <summary>Gets the dead letters to send. Each must then be passed to <see cref="Finish"/>.</summary>
    public Queue<(QueueEntry Entry, DeathReason Reason)> DeadLetters { get; } = [];

    public QueueEntry? Head => ready.Peek();

    public bool HasMessageToGet => ready.Count > 0 && HeldCount < maxHeld;

    /// <summary>Gets the ready entries of the window, by priority and then by age.</summary>
    public IEnumerable<QueueEntry> Window =>
        ready.All.OrderByDescending(entry => ready.LevelOf(entry.Priority)).ThenBy(static entry => entry.Offset);

    /// <summary>Gets whether the next message may be in the tail, so that more must be loaded first.</summary>
    public bool NeedsMessages => tailCount > 0 && (ready.Count == 0 || (tailPrioritized > 0 && ready.Count < priorityWindow));

    /// <summary>Gets or sets whether messages outlive their deadlines, because the clock may be wrong.</summary>
    public bool IsExpirySuspended { get; set; }

    /// <summary>Gets the time at which the head expires, if that can be acted on.</summary>
    public long NextExpiryMs => Head is { } head && DyingCount < MaxDying ? ExpiryOf(head) : long.MaxValue;

    /// <summary>Counts a message at or above <see cref="CountedEnd"/> as part of the tail.</summary>
    public void Count(long offset, int size, byte priority)
    {
        if (progress?.IsFinished(offset) != true)
        {
            AddToTail(size, priority, +1);
        }

        CountedEnd = offset + 1;
    }

    /// <summary>Passes over offsets that have no messages, such as transaction markers.</summary>
    public void CountTo(long end)
    {
        CountedEnd = Math.Max(CountedEnd, end);
        SkipEmptyTail();
    }

    /// <summary>Moves the next message of the tail into the window.</summary>
    public void Load(in MessageFacts facts, QueueMessage? message)
    {
        LoadTo(facts.Offset);
        if (progress?.IsFinished(facts.Offset) != true)
        {
            var entry = new QueueEntry(facts) { Message = message };
            progress?.Restore(entry);
            AddToTail(facts.Size, facts.Priority, -1);
            open.Add(entry);
            ready.Add(entry);
        }

        LoadedEnd = facts.Offset + 1;
    }

    /// <summary>Passes over offsets of the tail that have no unfinished messages.</summary>
    public void LoadTo(long end)
    {
        if (end > LoadedEnd)
        {
            progress?.Finish(LoadedEnd, end - 1);
            LoadedEnd = end;
        }
    }

    /// <summary>Returns whether further messages would exceed a length limit.</summary>
    public bool WouldOverflow(long count, long bytes) =>
        ReadyCount + count > Settings.MaxLength || ReadyBytes + bytes > Settings.MaxLengthBytes;

    /// <returns>False if the queue has an exclusive consumer, or if this one is exclusive and the queue has others.</returns>
    public bool TrySubscribe(Guid id, ConsumerTraits traits)
    {
        if (consumers.HasExclusive || (traits.IsExclusive && consumers.Count > 0))
        {
            return false;
        }

        consumers.Add(holders[id] = new(id, traits));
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

    /// <summary>Cancels a consumer, and requeues its messages.</summary>
    public void Release(Guid id)
    {
        Cancel(id);
        foreach (var offset in holders.GetValueOrDefault(id)?.Held.Keys.Order().ToList() ?? [])
        {
            Settle(id, offset, Settlement.Requeue);
        }

        holders.Remove(id);
    }

    /// <returns>False if the consumer does not hold the message.</returns>
    public bool Settle(Guid id, long offset, Settlement settlement)
    {
        if (!holders.TryGetValue(id, out var holder) || !holder.Held.Remove(offset, out var entry))
        {
            return false;
        }

        HeldCount--;
        if (settlement == Settlement.Acknowledge)
        {
            Counters.Acknowledged++;
            Finish(entry);
        }
        else if (settlement == Settlement.Restore)
        {
            entry.IsRedelivered = true;
            ready.Return(entry);
        }
        else if (settlement == Settlement.Reject || ++entry.Returns > Settings.DeliveryLimit)
        {
            Discard(entry, settlement == Settlement.Reject ? DeathReason.Rejected : DeathReason.DeliveryLimit);
        }
        else
        {
            entry.IsRedelivered = true;
            progress?.Return(entry);
            ready.Return(entry);
        }

        return true;
    }

    /// <summary>Delivers, expires and drops messages, until nothing is left to do or <see cref="NeedsMessages"/> is true.</summary>
    public void Advance(long nowMs, DeliveryHandler deliver)
    {
        if (consumers.Count > 0)
        {
            progress?.Reserve(LoadedEnd);
        }

        while (!NeedsMessages && Head is { } head)
        {
            // A message with a TTL of 0 is delivered if a consumer is waiting for it.
            var expiryMs = ExpiryOf(head);
            if (expiryMs >= nowMs && HeldCount < maxHeld && consumers.Peek() is { } consumer)
            {
                if (!MayHandOut(head))
                {
                    return;
                }

                consumers.Charge(consumer, HandOut(consumer, consumer.Traits.IsAutoAck, deliver));
            }
            else if (IsDue(head, nowMs) && (Settings.DeadLetterExchange is null || (DyingCount < MaxDying && MayHandOut(head))))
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
    public bool IsSettling(long nowMs) => NeedsMessages || (Head is { } head && progress?.IsReserved(head.Offset) == false
        && ((HeldCount < maxHeld && consumers.Peek() is not null) || (DyingCount < MaxDying && IsDue(head, nowMs))));

    /// <summary>Returns whether <see cref="TryGet"/> must wait for a write or for more messages to be loaded.</summary>
    public bool MustWait(long nowMs) =>
        NeedsMessages || (Head is { } head && (!MayHandOut(head) || (ExpiryOf(head) <= nowMs && DyingCount < MaxDying)));

    /// <summary>Hands the head to a client that is not a consumer.</summary>
    public bool TryGet(Guid id, bool isAutoAck, long nowMs, DeliveryHandler deliver)
    {
        if (MustWait(nowMs) || Head is not { } head || ExpiryOf(head) <= nowMs || (!isAutoAck && HeldCount >= maxHeld))
        {
            return false;
        }

        HandOut(holders.GetValueOrDefault(id) ?? (holders[id] = new(id, new())), isAutoAck, deliver);
        return true;
    }

    /// <summary>Finishes all ready messages that are counted, and returns their number.</summary>
    public long Purge()
    {
        var count = ReadyCount;
        while (ready.Count > 0)
        {
            Finish(ready.Dequeue());
        }

        (tailCount, tailBytes, tailPrioritized) = (0, 0, 0);
        SkipEmptyTail();
        return count;
    }

    public void Finish(QueueEntry entry)
    {
        open.Remove(entry);
        progress?.Finish(entry.Offset, entry.Offset);
    }

    /// <inheritdoc cref="QueueProgress.BeginWrite"/>
    public ShareProgressState BeginWrite() =>
        progress!.BeginWrite(StartOffset, (int)Math.Min(int.MaxValue, LoadedEnd - StartOffset - open.Count));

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
            open.EvictAll();
            progress.Forget(LoadedEnd);
        }
    }

    private long ExpiryOf(QueueEntry entry) =>
        IsExpirySuspended ? long.MaxValue : Math.Min(entry.ExpiresMs, entry.EnqueuedMs + Settings.MessageTtlMs ?? long.MaxValue);

    private bool IsDue(QueueEntry head, long nowMs) =>
        ExpiryOf(head) <= nowMs || (Settings.Overflow == OverflowMode.DropHead && WouldOverflow(0, 0));

    private bool MayHandOut(QueueEntry entry) => progress?.MayHandOut(entry.Offset, LoadedEnd) != false;

    private int HandOut(MessageHolder holder, bool isAutoAck, DeliveryHandler deliver)
    {
        var entry = ready.Dequeue();
        var bytes = deliver(holder, entry);
        Counters.Delivered++;
        Counters.Redelivered += entry.IsRedelivered ? 1 : 0;
        if (isAutoAck)
        {
            Finish(entry);
            return bytes;
        }

        holder.Held.Add(entry.Offset, entry);
        HeldCount++;
        if (progress is not null)
        {
            open.Evict(entry);
        }

        return bytes;
    }

    private void Discard(QueueEntry entry, DeathReason reason)
    {
        if (Settings.DeadLetterExchange is null)
        {
            Counters.Dropped++;
            Finish(entry);
        }
        else
        {
            DeadLetters.Enqueue((entry, reason));
        }
    }

    private void AddToTail(int size, byte priority, int sign)
    {
        (tailCount, tailBytes) = (tailCount + sign, tailBytes + (sign * size));
        tailPrioritized += ready.LevelOf(priority) > 0 ? sign : 0;
    }

    private void SkipEmptyTail() => LoadTo(tailCount == 0 ? CountedEnd : LoadedEnd);
}

/// <summary>The totals of a queue since its leader took over.</summary>
internal sealed record QueueCounters
{
    public long Published { get; set; }

    public long Delivered { get; set; }

    public long Redelivered { get; set; }

    public long Acknowledged { get; set; }

    public long DeadLettered { get; set; }

    /// <summary>Gets or sets the messages that expired, overflowed or were rejected, and reached no dead-letter queue.</summary>
    public long Dropped { get; set; }

    /// <summary>Gets or sets the publishes that were rejected because the queue was full.</summary>
    public long Overflowed { get; set; }
}

using ActorBroker.Model.Services;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Bus;

/// <param name="MaxIds">The number of message ids that are remembered for duplicate detection.</param>
/// <param name="MaxLocks">The number of locked messages at which deliveries pause.</param>
/// <param name="MaxStoredGaps">See <see cref="BusLedger"/>.</param>
internal sealed record BusLimits(int MaxIds, int MaxLocks, int MaxStoredGaps = 4096);

/// <summary>The part of an entity's state that follows from its log and its share state. It does no I/O and has no clock.</summary>
/// <remarks>A leader and its successor apply the same records in the same way. See docs/internals/service-bus.md.</remarks>
internal sealed class BusStore : IProgressSource
{
    /// <summary>How long, and for how many records, a send or a transaction that is repeated after a failover is recognized.</summary>
    private const int OriginWindowMs = 300_000;
    private const int OriginWindowRecords = 200_000;

    /// <summary>The size of new messages that is kept for consumers, to save reading them back.</summary>
    private const int MaxCachedBytes = 4 << 20;

    private readonly long startOffset;
    private readonly long startedMs;
    private readonly int maxIds;
    private readonly RecentIds origins = new();
    private readonly RecentIds messageIds = new();

    public BusStore(BusEntity settings, long startOffset, QueueProgress progress, BusLimits limits, long nowMs)
    {
        (Settings, this.startOffset, Progress, maxIds, startedMs) = (settings, startOffset, progress, limits.MaxIds, nowMs);
        Ledger = new(startOffset, progress, limits.MaxStoredGaps);
        Index = new(Ledger, Sessions);
    }

    /// <summary>Gets or sets the settings. An update cannot change the kind, the sessions or the duplicate detection.</summary>
    public BusEntity Settings { get; set; }

    public QueueProgress Progress { get; }

    public BusLedger Ledger { get; }

    public BusSessions Sessions { get; } = new();

    public BusIndex Index { get; }

    /// <summary>Gets the changes to append to the log. Their entries wait until the records are applied.</summary>
    public List<BusMove> Moves { get; } = [];

    /// <summary>Gets the messages without a session in an entity that requires one, which must be dead-lettered.</summary>
    public List<BusEntry> Strays { get; } = [];

    /// <summary>Gets or sets whether new messages stay in memory, because they will be needed soon.</summary>
    public bool Caches { get; set; }

    /// <summary>Gets the last time at which a message id was forgotten before the end of its window.</summary>
    public long? IdsOverflowedMs { get; private set; }

    public long StartOffset => Ledger.StartOffset;

    public long RetainedOffset => Math.Min(origins.OldestOffset, messageIds.OldestOffset);

    public ShareProgressState BeginWrite() => Ledger.BeginWrite();

    /// <summary>Returns the offset at which a send or a transaction was stored; null if it is new.</summary>
    public long? FindOrigin(Guid origin) => origins.Find(origin);

    public bool IsDuplicate(Guid messageId, long nowMs) => messageIds.Find(messageId, nowMs - Settings.DuplicateWindowMs) is not null;

    /// <summary>Applies the next record of the log, whose note has been verified.</summary>
    public void Apply(long offset, long timestampMs, QueueMessage message)
    {
        var note = message.Note;
        var replaced = note?.Sequence is { } sequence ? Index.Find(sequence) : null;

        // A note that replaces a record has that record's time.
        Remember(offset, timestampMs, message, isNew: note is null or { State: BusState.Active or BusState.Scheduled, EnqueuedMs: null });
        if (offset < startOffset)
        {
            return;
        }

        foreach (var finished in note?.State == BusState.Finished ? BusRecords.ReadFinished(message.Body) : [])
        {
            Drop(Index.Find(finished));
        }

        var sessionId = Settings.RequiresSession && note is null or { Part: Subqueue.Main, State: not BusState.Outgoing }
            ? message.Properties.GroupId
            : null;
        var changesState = note?.State is BusState.SessionState or BusState.Finished && sessionId is not null;
        Drop(changesState ? Sessions.Find(sessionId!)?.State : replaced);
        if (note?.State == BusState.Finished || Progress.IsFinished(offset))
        {
            Ledger.SkipTo(offset + 1);
        }
        else
        {
            Add(CreateEntry(offset, timestampMs, message, sessionId is null ? null : Sessions.Open(sessionId)));
        }
    }

    /// <summary>Forgets the ids whose windows have passed.</summary>
    public void Forget(long nowMs)
    {
        // After an outage, the senders need time to repeat what they had in flight.
        origins.Forget(0, nowMs - startedMs > OriginWindowMs ? nowMs - OriginWindowMs : long.MinValue);
        messageIds.Forget(0, nowMs - Settings.DuplicateWindowMs);
    }

    /// <summary>Releases the memory that an idle entity does not need.</summary>
    public void TrimExcess()
    {
        for (var entry = Ledger.First; entry is not null && Index.CachedBytes > 0; entry = entry.Next)
        {
            Index.Evict(entry);
        }

        origins.TrimExcess();
        messageIds.TrimExcess();
        Progress.Forget(Ledger.End);
    }

    public void SetLock(BusEntry entry, MessageLock? held)
    {
        Index.Unlist(entry);
        entry.Lock?.Owner?.Held.Remove(entry.Offset);
        (entry.Lock, entry.HonorsEarlierLock) = (held, false);
        held?.Owner?.Held.Add(entry.Offset, entry);
        Index.List(entry);
    }

    /// <summary>Unlocks an entry, and withholds it from clients until it is finished or replaced.</summary>
    public void Hold(BusEntry entry)
    {
        Index.Unlist(entry);
        entry.Lock?.Owner?.Held.Remove(entry.Offset);
        (entry.Lock, entry.IsMoving, entry.HonorsEarlierLock) = (null, true, false);
        Index.List(entry);
    }

    public void Move(BusEntry entry, BusState state, Subqueue part, FieldTable? properties = null)
    {
        Hold(entry);
        Moves.Add(new(entry, state, part, properties));
    }

    public void Finish(BusEntry entry)
    {
        entry.Lock?.Owner?.Held.Remove(entry.Offset);
        Index.Remove(entry, isReplaced: false);
    }

    /// <summary>Copies the oldest deferred, scheduled and dead messages and session states, if they keep many finished records.</summary>
    /// <remarks>No other write may be pending, because a copy must not follow a later state of its session.</remarks>
    public void Relocate(int minFinished, int maxCount)
    {
        var isWorthwhile = Ledger.FinishedCount > minFinished + (2L * Ledger.Count);
        for (var entry = Ledger.First; isWorthwhile && maxCount-- > 0 && entry is { IsFree: true }; entry = entry.Next)
        {
            if (entry is { State: BusState.Outgoing } or { State: BusState.Active, Part: Subqueue.Main })
            {
                return;
            }

            Move(entry, entry.State, entry.Part);
        }
    }

    private void Drop(BusEntry? entry)
    {
        if (entry is not null)
        {
            entry.Lock?.Owner?.Held.Remove(entry.Offset);
            Index.Remove(entry, isReplaced: true);
        }
    }

    private void Add(BusEntry entry)
    {
        Index.Add(entry);
        if (entry.State == BusState.SessionState)
        {
            entry.Session?.State = entry;
        }
        else if (Settings.RequiresSession && entry is { Session: null, Part: Subqueue.Main, State: BusState.Active })
        {
            // Only a Kafka producer can write it. The move waits until the log is read, which may have it already.
            Hold(entry);
            Strays.Add(entry);
        }
    }

    private BusEntry CreateEntry(long offset, long timestampMs, QueueMessage message, MessageSession? session)
    {
        var (note, enqueuedMs) = (message.Note, message.Note?.EnqueuedMs ?? timestampMs);
        var (state, part) = (note?.State ?? BusState.Active, note?.Part ?? Subqueue.Main);

        // The entity writes its default into each message. A Kafka producer's record gets the default that it was written under.
        var defaultMs = enqueuedMs >= Settings.UpdatedMs ? Settings.TtlMs : null;
        var ttlMs = Math.Min(message.Properties.TtlMs ?? long.MaxValue, defaultMs ?? long.MaxValue);
        var wasReserved = Progress.WasReserved(offset);
        return new()
        {
            Offset = offset,
            Sequence = note?.Sequence ?? offset + 1,
            EnqueuedMs = enqueuedMs,
            DueMs = state == BusState.Scheduled ? message.Properties.ScheduledMs ?? 0
                : ttlMs == long.MaxValue || state == BusState.SessionState ? long.MaxValue
                : enqueuedMs + ttlMs,
            Size = message.Footprint - QueueMessage.OverheadBytes,
            DeliveryCount = Math.Max(note?.DeliveryCount ?? 0, Progress.ReturnsOf(offset)),
            State = state,
            Part = part,
            IsRedelivered = wasReserved || note?.DeliveryCount > 0,
            HonorsEarlierLock = wasReserved && session is null,
            Session = session,
            Message = Caches && state is BusState.Active or BusState.Outgoing && Index.CachedBytes < MaxCachedBytes ? message : null,
        };
    }

    private void Remember(long offset, long timestampMs, QueueMessage message, bool isNew)
    {
        if (message.Origin is { } origin)
        {
            origins.Add(origin, offset, timestampMs);
            origins.Forget(offset - OriginWindowRecords, long.MinValue);
        }

        if (isNew && Settings.DetectsDuplicates && message.Properties.MessageId is { } id)
        {
            messageIds.Forget(0, timestampMs - Settings.DuplicateWindowMs);
            messageIds.Add(BusRecords.Digest(id), offset, timestampMs);
            if (messageIds.Count > maxIds)
            {
                messageIds.Forget(messageIds.OldestOffset + 1, long.MinValue);
                IdsOverflowedMs = timestampMs;
            }
        }
    }
}

namespace ActorBroker.Queues.Core;

/// <summary>Decides which messages may leave a durable queue before its next write, and which are flagged. It does no I/O.</summary>
/// <remarks>
/// A checkpoint reserves the messages that the consumers have credit for. The next leader flags them only if a client fails to report
/// what it has received.
/// </remarks>
internal sealed class DeliveryReservation(QueueProgress progress, QueueWindow window, ReadyEntries ready, ConsumerRotation consumers)
{
    private const int MaxCount = 8192;

    /// <summary>The number of seen messages that are stored one by one. Further ones flag their predecessors too.</summary>
    private const int MaxSeen = 1024;

    private long requested;
    private long reserved;
    private long used;
    private long reservedDeadLetters;
    private bool isClosed;

    /// <summary>Gets the recent settlements and requests, each of which makes room for a delivery.</summary>
    public RecentCount Turnover { get; } = new();

    /// <summary>Gets or sets whether a busy queue also reserves what it expects to deliver before the following write.</summary>
    public bool ReservesAhead { get; set; }

    /// <inheritdoc cref="QueueCheckpoint.Seen"/>
    public HashSet<long> Seen { get; } = [.. progress.Inherited?.Seen ?? []];

    public long NextChangeMs => progress.StoresCheckpoints ? Math.Min(Turnover.NextChangeMs, Deaths.NextChangeMs) : long.MaxValue;

    private RecentCount Deaths { get; } = new();

    private long Demand =>
        isClosed ? 0 : Math.Min(MaxCount, consumers.SumCredit(MaxCount) + requested + (ReservesAhead ? Turnover.Expected : 0));

    /// <summary>Includes a client's request for messages in the next write.</summary>
    public void Request(int count) => requested = Math.Max(requested, count);

    /// <summary>Returns whether a message may be delivered now. If not, a write is requested that will allow it.</summary>
    public bool MayDeliver(QueueEntry entry) => MayLeave(entry, window.LevelOf(entry.Priority).Deliveries);

    /// <summary>Returns whether a message may expire or overflow now. If not, a write is requested that will allow it.</summary>
    public bool MayDeadLetter(QueueEntry entry) => MayLeave(entry, window.LevelOf(entry.Priority).DeadLetters);

    public bool IsFlagged(QueueEntry entry) => entry.Returns > 0 || Seen.Contains(entry.Offset)
        || entry.Offset < Math.Max(progress.UncertainEnd, window.LevelOf(entry.Priority).FlaggedEnd);

    public void OnDelivered(QueueEntry entry)
    {
        window.LevelOf(entry.Priority).Deliveries.Use(entry.Offset);
        used++;
    }

    /// <summary>Stores that a consumer has seen a message, which its client will no longer claim.</summary>
    public void OnReturned(QueueEntry entry)
    {
        progress.MarkChanged();
        if (IsFlagged(entry))
        {
            return;
        }

        if (Seen.Count < MaxSeen)
        {
            Seen.Add(entry.Offset);
        }
        else
        {
            window.LevelOf(entry.Priority).FlaggedEnd = entry.Offset + 1;
        }
    }

    public void OnDeadLettered(QueueEntry entry, DeathReason reason)
    {
        var level = window.LevelOf(entry.Priority);

        // A claim shows only that the last leader has not dead-lettered the message. An earlier one may have.
        var end = entry.IsClaimed ? level.Inherited?.DeadLetteredEnd ?? 0 : level.DeadLetteredEnd;
        entry.MayBeDeadLettered |= entry.Offset < Math.Max(progress.UncertainEnd, end);

        // A rejection waits for no write, so this leader's successor may dead-letter the message too.
        entry.MayBeDeadLettered |= progress.NeedsConfirmation;
        if (reason is DeathReason.Expired or DeathReason.MaxLength)
        {
            level.DeadLetters.Use(entry.Offset);
            Deaths.Add();
        }
    }

    /// <summary>Flags the previous leader's reservation, because a client that may have received its messages is gone.</summary>
    public void FlagInherited()
    {
        foreach (var level in window.Levels)
        {
            level.FlaggedEnd = Math.Max(level.FlaggedEnd, level.Inherited?.ReservedEnd ?? 0);
            level.DeadLetteredEnd = Math.Max(level.DeadLetteredEnd, level.Inherited?.ReservedEnd ?? 0);
        }
    }

    /// <summary>Requests a write if the reservation is running out, or is larger than necessary.</summary>
    public void Review(long nowMs)
    {
        Turnover.Advance(nowMs);
        Deaths.Advance(nowMs);
        if (!progress.StoresCheckpoints)
        {
            if (consumers.Count > 0)
            {
                progress.Reserve(window.LoadedEnd);
            }
        }
        else if (!progress.IsWriting)
        {
            progress.IsUrgent |= Turnover.Expected > 0 && 2 * used > reserved;
            if (!progress.HasChanges && IsOutdated())
            {
                progress.MarkChanged();
            }
        }
    }

    /// <summary>Makes the last write give back what was not used.</summary>
    public void Close()
    {
        isClosed = true;
        if (progress.StoresCheckpoints && (reserved > 0 || reservedDeadLetters > 0 || progress.IsWriting))
        {
            progress.MarkChanged();
        }
    }

    /// <param name="due">The ready messages that must be dead-lettered.</param>
    public void BeginWrite(IEnumerable<QueueEntry> due, bool isQuorum)
    {
        var start = window.StartOffset;
        Seen.RemoveWhere(offset => offset < start);
        reserved = Demand;
        reservedDeadLetters = isClosed ? 0 : Math.Min(MaxCount, Deaths.Expected);
        (used, requested) = (0, 0);
        var dueByLevel = (isClosed ? [] : due).ToLookup(entry => window.LevelOf(entry.Priority), static entry => entry.Offset + 1);
        var remaining = reserved - ready.ReturnedCount;
        foreach (var level in window.Levels)
        {
            // A quorum queue takes every third message from its lower level.
            var count = isQuorum ? Math.Max(remaining, (reserved - ready.ReturnedCount) / 3) : remaining;
            var headEnd = reserved > 0 && ready.Peek() is { } head && window.LevelOf(head.Priority) == level ? head.Offset + 1 : 0;
            level.Deliveries.BeginWrite(Math.Max(headEnd, EndOf(level, count)));
            level.DeadLetters.BeginWrite(dueByLevel[level].Append(EndOf(level, reservedDeadLetters)).Max());
            remaining -= ready.FreshOf(level.Index).Count + level.TailCount;
        }
    }

    /// <summary>Each level has reserved the same credit for future messages, so a delivery from one leaves too much in another.</summary>
    private bool IsOutdated() =>
        Demand != reserved - used || reservedDeadLetters > Deaths.Expected || (used > 0 && window.Levels.Length > 1);

    /// <summary>Returns an offset below which a level has at most a number of undelivered messages, including future ones.</summary>
    private long EndOf(PriorityLevel level, long count)
    {
        var fresh = ready.FreshOf(level.Index);
        return count <= 0 ? 0
            : count <= fresh.Count ? fresh.ElementAt((int)count - 1).Offset + 1
            : window.LoadedEndOf(level) + count - fresh.Count;
    }

    private bool MayLeave(QueueEntry entry, ReservedOffsets offsets)
    {
        if (!progress.StoresCheckpoints)
        {
            return progress.MayHandOut(entry.Offset, Math.Max(entry.Offset + 1, window.LoadedEnd));
        }

        var isAllowed = !progress.NeedsConfirmation && offsets.Covers(entry.Offset, progress.IsWriting);
        progress.IsUrgent |= !isAllowed && !progress.IsWriting;
        return isAllowed;
    }
}

using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Bus;

/// <summary>Finds an entity's entries by sequence number, readiness and deadline, and counts them. It does no I/O.</summary>
/// <remarks>Call <see cref="Unlist"/> before changing an entry's lock or movement, and <see cref="List"/> afterwards.</remarks>
internal sealed class BusIndex(BusLedger ledger, BusSessions sessions)
{
    private const int Parts = 3;
    private const int States = 6;

    private readonly SortedSet<BusEntry>[] all = CreateSets();
    private readonly SortedSet<BusEntry>[] ready = CreateSets();
    private readonly SortedSet<BusEntry> deadlines = new(Comparer<BusEntry>.Create(static (one, other) =>
        one.DeadlineMs != other.DeadlineMs ? one.DeadlineMs.CompareTo(other.DeadlineMs) : one.Offset.CompareTo(other.Offset)));

    private readonly int[] counts = new int[Parts * States];
    private readonly BusEntry probe = new();
    private bool isExpirySuspended;

    /// <summary>Gets the messages of transactions that are not being transferred yet.</summary>
    public SortedSet<BusEntry> Outgoing { get; } = new(BusEntry.BySequence);

    /// <summary>Gets the entry whose lock ends, whose TTL ends or that becomes active first.</summary>
    public BusEntry? NextDue => deadlines.Min;

    public long Bytes { get; private set; }

    /// <summary>Gets the number of active messages that can be delivered, including those of sessions.</summary>
    public int ReadyCount { get; private set; }

    public long ReadyBytes { get; private set; }

    public int LockedCount { get; private set; }

    public int MovingCount { get; private set; }

    /// <summary>Gets the size of the entries that have their message in memory.</summary>
    public long CachedBytes { get; private set; }

    public int CountOf(Subqueue part) => all[(int)part].Count;

    public int CountOf(BusState state) => counts[(int)state];

    /// <summary>Returns a part's deliverable messages, other than those of sessions.</summary>
    public SortedSet<BusEntry> ReadyIn(Subqueue part) => ready[(int)part];

    public BusEntry? Find(long sequence)
    {
        probe.Sequence = sequence;
        foreach (var entries in all)
        {
            if (entries.TryGetValue(probe, out var entry))
            {
                return entry;
            }
        }

        return null;
    }

    public IEnumerable<BusEntry> From(Subqueue part, long sequence) =>
        all[(int)part].GetViewBetween(new() { Sequence = sequence }, new() { Sequence = long.MaxValue });

    public void Add(BusEntry entry)
    {
        ledger.Add(entry);
        all[(int)entry.Part].Add(entry);
        CachedBytes += entry.Message is null ? 0 : entry.Size + QueueMessage.OverheadBytes;
        Count(entry, +1);
        List(entry);
    }

    /// <inheritdoc cref="BusLedger.Remove"/>
    public void Remove(BusEntry entry, bool isReplaced)
    {
        Unlist(entry);
        ledger.Remove(entry, isReplaced);
        all[(int)entry.Part].Remove(entry);
        Evict(entry);
        Count(entry, -1);
        entry.IsFinished = true;
        if (entry.Session is { } session)
        {
            session.State = session.State == entry ? null : session.State;
            sessions.Update(session);
        }
    }

    /// <summary>Sets whether TTLs and schedules wait, because the clock may be wrong. Locks still end.</summary>
    public void SuspendExpiry(bool isSuspended)
    {
        if (isSuspended == isExpirySuspended)
        {
            return;
        }

        isExpirySuspended = isSuspended;
        foreach (var entry in all[(int)Subqueue.Main])
        {
            Unlist(entry);
            List(entry);
        }
    }

    public void Evict(BusEntry entry)
    {
        CachedBytes -= entry.Message is null ? 0 : entry.Size + QueueMessage.OverheadBytes;
        entry.Message = null;
    }

    public void List(BusEntry entry)
    {
        entry.DeadlineMs = entry switch
        {
            { IsMoving: true } => long.MaxValue,
            { Lock: { } held } => held.UntilMs,
            { State: BusState.Active or BusState.Scheduled, Part: Subqueue.Main } when !isExpirySuspended => entry.DueMs,
            _ => long.MaxValue,
        };
        _ = entry.DeadlineMs != long.MaxValue && deadlines.Add(entry);
        SetOf(entry)?.Add(entry);
        Tally(entry, +1);
        if (entry.Session is { } session)
        {
            sessions.Update(session);
        }
    }

    public void Unlist(BusEntry entry)
    {
        _ = entry.DeadlineMs != long.MaxValue && deadlines.Remove(entry);
        SetOf(entry)?.Remove(entry);
        Tally(entry, -1);
    }

    private static SortedSet<BusEntry>[] CreateSets() => [new(BusEntry.BySequence), new(BusEntry.BySequence), new(BusEntry.BySequence)];

    private SortedSet<BusEntry>? SetOf(BusEntry entry) => entry switch
    {
        { IsFree: true, State: BusState.Active } => entry.Session?.Ready ?? ready[(int)entry.Part],
        { IsFree: true, State: BusState.Outgoing } => Outgoing,
        _ => null,
    };

    private void Count(BusEntry entry, int sign)
    {
        counts[((int)entry.Part * States) + (int)entry.State] += sign;
        Bytes += sign * entry.Size;
        entry.Session?.Count += sign;
    }

    private void Tally(BusEntry entry, int sign)
    {
        LockedCount += entry.Lock is null ? 0 : sign;
        MovingCount += entry.IsMoving ? sign : 0;
        entry.Session?.Returning += entry is { IsMoving: true, State: BusState.Active } ? sign : 0;
        if (entry is { IsFree: true, State: BusState.Active, Part: Subqueue.Main })
        {
            (ReadyCount, ReadyBytes) = (ReadyCount + sign, ReadyBytes + (sign * entry.Size));
        }
    }
}

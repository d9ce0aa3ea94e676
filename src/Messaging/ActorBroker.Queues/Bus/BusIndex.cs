using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>Finds an entity's entries by sequence number, readiness and deadline.</summary>
/// <remarks>Call <see cref="Unlist"/> before changing an entry's lock or movement, and <see cref="Relist"/> afterwards.</remarks>
/// <param name="expires">False for a topic, whose messages expire only in its subscriptions.</param>
internal sealed class BusIndex(PageSpace pages, BusLedger ledger, BusSessions sessions, bool expires)
{
    /// <summary>The group of the entries that are not messages. Each subqueue and each session is a group too.</summary>
    private const long OtherRecords = -1;

    /// <summary>The offsets, by group and sequence number.</summary>
    private readonly PagedMap<long> all = new(pages);

    /// <summary>The offsets of the messages that can leave, by lane and sequence number.</summary>
    private readonly PagedMap<long> ready = new(pages);

    /// <summary>The keys of both are a time and an offset.</summary>
    private readonly PagedMap<bool> expiries = new(pages);
    private readonly PagedMap<bool> schedules = new(pages);

    private readonly SortedSet<(long UntilMs, long Offset)> lockEnds = [];

    /// <summary>The locked and the moving entries, by offset.</summary>
    private readonly Dictionary<long, BusEntry> busy = [];

    /// <summary>Gets or sets whether TTLs and schedules wait, because the clock may be wrong. Locks still end.</summary>
    public bool IsExpirySuspended { get; set; }

    /// <summary>Gets or sets whether the unread backlog has no scheduled message. Until then, schedules wait to keep their order.</summary>
    public bool KnowsSchedules { get; set; }

    /// <summary>Gets the first end of a lock, a TTL or a schedule.</summary>
    public (long AtMs, long Offset) NextDue
    {
        get
        {
            var next = lockEnds.Count > 0 ? lockEnds.Min : (long.MaxValue, -1);
            return IsExpirySuspended ? next : Earlier(KnowsSchedules ? Earlier(next, schedules) : next, expiries);

            static (long, long) Earlier((long AtMs, long Offset) one, PagedMap<bool> others) =>
                others.First?.Key is var (atMs, offset) && atMs < one.AtMs ? (atMs, offset) : one;
        }
    }

    /// <summary>Gets the number of active messages that can be delivered, including those of sessions.</summary>
    public long ReadyCount { get; private set; }

    public long ReadyBytes { get; private set; }

    public int LockedCount { get; private set; }

    public int MovingCount { get; private set; }

    public BusEntry? At(long offset) => busy.GetValueOrDefault(offset) ?? (ledger.Find(offset) is { } row ? new(offset, row) : null);

    public BusEntry? Find(long sequence)
    {
        if (At(sequence - 1) is { } original && original.Sequence == sequence)
        {
            return original;
        }

        for (var group = OtherRecords; group <= BusLanes.Of(Subqueue.TransferDeadLetters); group++)
        {
            if (all.Find(new(group, sequence)) is { } offset)
            {
                return At(offset);
            }
        }

        return null;
    }

    /// <summary>Returns the messages of a subqueue or a session in any state, from a sequence number on.</summary>
    public IEnumerable<BusEntry> From(long lane, long sequence) => all.From(new(lane, sequence)).Select(offset => At(offset)!);

    /// <summary>Returns the entries in the order of their offsets.</summary>
    public IEnumerable<BusEntry> InLogOrder()
    {
        for (var next = ledger.NextFrom(0); next is { } offset; next = ledger.NextFrom(offset + 1))
        {
            yield return At(offset)!;
        }
    }

    public IEnumerable<BusEntry> ReadyIn(long lane, long sequence = 0) => ready.From(new(lane, sequence)).Select(offset => At(offset)!);

    public BusEntry? FirstIn(long lane) => ready.Ceiling(new(lane)) is var (key, offset) && key.High == lane ? At(offset) : null;

    /// <summary>Returns the lanes in which messages of transactions wait.</summary>
    public IEnumerable<long> ListOutgoingLanes()
    {
        for (var next = ready.First; next?.Key.High is < 0 and var lane; next = ready.Ceiling(new(lane + 1)))
        {
            yield return lane;
        }
    }

    /// <summary>Returns whether the unread backlog may have a message that must leave before an entry.</summary>
    public bool FollowsUnread(BusEntry entry) => (entry.IsActiveInMain ? entry.Sequence - 1 : entry.Offset) >= ledger.KnownEnd;

    /// <summary>Returns whether a ready entry may leave. An expired one can be first while the timers wait.</summary>
    public bool MayLeave(BusEntry entry, long nowMs) =>
        !FollowsUnread(entry) && (entry.DueMs > nowMs || IsExpirySuspended || TimersOf(entry) is null);

    public void Add(BusEntry entry)
    {
        ledger.Add(entry);
        all.Set(KeyOf(entry), entry.Offset);
        if (entry is { IsMessage: true, Session: { } session })
        {
            all.Set(new(session, entry.Sequence), entry.Offset);
        }

        List(entry, added: 1);
    }

    /// <inheritdoc cref="BusLedger.Remove"/>
    public void Remove(BusEntry entry, long? noteOffset)
    {
        ledger.Remove(entry, noteOffset);
        all.Remove(KeyOf(entry));
        if (entry is { IsMessage: true, Session: { } session })
        {
            all.Remove(new(session, entry.Sequence));
        }

        Unlist(entry, removed: 1);
        entry.IsFinished = true;
    }

    public void Relist(BusEntry entry)
    {
        if (entry.IsFree)
        {
            ledger.Update(entry);
        }

        List(entry, added: 0);
    }

    public void Unlist(BusEntry entry, int removed = 0)
    {
        if (entry.IsFree)
        {
            TimersOf(entry)?.Remove(new(entry.DueMs, entry.Offset));
            ready.Remove(new(entry.Lane, entry.Sequence));
        }
        else
        {
            busy.Remove(entry.Offset);
            if (entry.Lock is { UntilMs: < long.MaxValue } held)
            {
                lockEnds.Remove((held.UntilMs, entry.Offset));
            }
        }

        Tally(entry, -1, -removed);
    }

    public void TrimExcess() => busy.TrimExcess();

    private static PageKey KeyOf(BusEntry entry) => new(entry.IsMessage ? BusLanes.Of(entry.Part) : OtherRecords, entry.Sequence);

    private PagedMap<bool>? TimersOf(BusEntry entry) => entry switch
    {
        { DueMs: long.MaxValue } or { Part: not Subqueue.Main } => null,
        { State: BusState.Scheduled } => schedules,
        { State: BusState.Active } when expires => expiries,
        _ => null,
    };

    private void List(BusEntry entry, int added)
    {
        if (entry.IsFree)
        {
            TimersOf(entry)?.Set(new(entry.DueMs, entry.Offset), true);
            if (entry.State is BusState.Active or BusState.Outgoing)
            {
                ready.Set(new(entry.Lane, entry.Sequence), entry.Offset);
            }
        }
        else
        {
            busy.Add(entry.Offset, entry);
            if (entry.Lock is { UntilMs: < long.MaxValue } held)
            {
                lockEnds.Add((held.UntilMs, entry.Offset));
            }
        }

        Tally(entry, +1, added);
    }

    private void Tally(BusEntry entry, int sign, int added)
    {
        LockedCount += entry.Lock is null ? 0 : sign;
        MovingCount += entry.IsMoving ? sign : 0;
        if (entry is { IsFree: true, IsActiveInMain: true })
        {
            ReadyCount += sign;
            ReadyBytes += sign * entry.Size;
        }

        if (entry.Session is not null)
        {
            sessions.Tally(entry, sign, added);
        }
    }
}

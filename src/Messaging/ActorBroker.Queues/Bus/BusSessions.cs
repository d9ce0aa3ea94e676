using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Paging;

namespace ActorBroker.Queues.Bus;

/// <summary>A session that has messages, a state or a consumer.</summary>
/// <param name="Count">The number of entries, including the state.</param>
/// <param name="Returning">The number of messages that will be ready again. No later one may overtake them.</param>
/// <param name="StateOffset">The offset of the state, or -1.</param>
/// <param name="Place">The session's key among those that have messages, but no consumer; otherwise the default.</param>
internal readonly record struct SessionRow(long Number, int Count, int Ready, int Returning, long StateOffset, PageKey Place);

/// <summary>The sessions of an entity, with their locks and the consumers that wait for one. Only locks stay in memory.</summary>
internal sealed class BusSessions(PageSpace pages, BusLedger ledger)
{
    private readonly PagedMap<SessionRow> rows = new(pages);

    /// <summary>Ordered by arrival. A session that is released with messages goes to the end, so that it cannot starve others.</summary>
    private readonly PagedMap<long> available = new(pages);

    private readonly Dictionary<long, BusConsumer> owners = [];
    private readonly LinkedList<BusConsumer> waiting = [];
    private readonly SortedSet<BusConsumer> deadlines = new(Comparer<BusConsumer>.Create(
        static (one, other) => one.UntilMs != other.UntilMs ? one.UntilMs.CompareTo(other.UntilMs) : one.Id.CompareTo(other.Id)));

    private long places;

    public SessionNames Names { get; } = new(pages);

    public long Count => rows.Count;

    public IEnumerable<SessionRow> All => rows.From(new(0));

    /// <summary>Gets the consumer whose lock or wait ends first.</summary>
    public BusConsumer? NextToExpire => deadlines.Min;

    /// <summary>Gets a consumer and the session that it gets next; null unless there are both.</summary>
    public (BusConsumer Consumer, long Session)? NextMatch =>
        waiting.First is { } consumer && available.First is var (place, session) && place.High <= ledger.KnownEnd
            ? (consumer.Value, session)
            : null;

    /// <summary>Gets the consumers whose sessions may have something to deliver.</summary>
    public HashSet<BusConsumer> Changed { get; } = [];

    public SessionRow Get(long session) => rows.Find(new(0, session)) ?? new(session, 0, 0, 0, -1, default);

    public BusConsumer? OwnerOf(long session) => owners.GetValueOrDefault(session);

    public bool IsLocked(string id) => Names.Find(id) is { } session && owners.ContainsKey(session);

    public void Wait(BusConsumer consumer, long untilMs)
    {
        // The latest request gets the next session, because its client is the least likely to have given up.
        consumer.Waiting = waiting.AddFirst(consumer);
        SetDeadline(consumer, untilMs);
    }

    public void Lock(BusConsumer consumer, string id, long untilMs)
    {
        Release(consumer);
        consumer.Session = new(id, Names.GetOrAdd(id));
        owners.Add(consumer.Session.Number, consumer);
        SetDeadline(consumer, untilMs);
        Store(Get(consumer.Session.Number), ledger.KnownEnd);
    }

    /// <summary>Ends a consumer's lock or wait.</summary>
    public void Release(BusConsumer consumer)
    {
        deadlines.Remove(consumer);
        Changed.Remove(consumer);
        if (consumer.Waiting is { } place)
        {
            waiting.Remove(place);
        }

        if (consumer.Session is { } session)
        {
            owners.Remove(session.Number);
            Store(Get(session.Number), ledger.KnownEnd);
        }

        consumer.Waiting = null;
        consumer.Session = null;
    }

    public void SetDeadline(BusConsumer consumer, long untilMs)
    {
        deadlines.Remove(consumer);
        consumer.UntilMs = untilMs;
        deadlines.Add(consumer);
    }

    /// <summary>Counts an entry of a session.</summary>
    /// <param name="sign">1 if the entry is listed, and -1 if it is unlisted.</param>
    /// <param name="added">1 if it is new, -1 if it is removed, and otherwise 0.</param>
    public void Tally(BusEntry entry, int sign, int added)
    {
        var row = Get(entry.Lane);
        var ready = entry is { State: BusState.Active, IsFree: true } ? sign : 0;
        row = row with
        {
            Count = row.Count + added,
            Ready = row.Ready + ready,
            Returning = row.Returning + (entry is { State: BusState.Active, IsMoving: true } ? sign : 0),
            StateOffset = entry.State != BusState.SessionState ? row.StateOffset : added < 0 ? -1 : entry.Offset,
        };
        Store(row, ready > 0 ? entry.Offset + 1 : ledger.End);
    }

    /// <param name="position">The position in the log from which the session is available, unless it has an earlier one.</param>
    private void Store(SessionRow row, long position)
    {
        var owner = OwnerOf(row.Number);
        var isAvailable = owner is null && row.Ready > 0;
        if (row.Place != default && (!isAvailable || position < row.Place.High))
        {
            available.Remove(row.Place);
            row = row with { Place = default };
        }

        if (isAvailable && row.Place == default)
        {
            row = row with { Place = new(position, ++places) };
            available.Set(row.Place, row.Number);
        }

        if (owner is { Holder.HasCredit: true } && row.Ready > 0)
        {
            Changed.Add(owner);
        }

        if (owner is null && row.Count == 0)
        {
            rows.Remove(new(0, row.Number));
            Names.Remove(row.Number);
        }
        else
        {
            rows.Set(new(0, row.Number), row);
        }
    }
}

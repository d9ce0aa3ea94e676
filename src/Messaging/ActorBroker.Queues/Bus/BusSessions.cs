namespace ActorBroker.Queues.Bus;

/// <summary>The sessions of an entity, with their locks and the consumers that wait for one. It does no I/O.</summary>
internal sealed class BusSessions
{
    private readonly Dictionary<string, MessageSession> sessions = [];

    /// <summary>A session that is released with messages goes to the end, so that it cannot starve the others.</summary>
    private readonly LinkedList<MessageSession> available = [];

    private readonly LinkedList<BusConsumer> waiting = [];
    private readonly HashSet<MessageSession> changed = [];
    private readonly SortedSet<BusConsumer> deadlines = new(Comparer<BusConsumer>.Create(
        static (one, other) => one.UntilMs != other.UntilMs ? one.UntilMs.CompareTo(other.UntilMs) : one.Id.CompareTo(other.Id)));

    public int Count => sessions.Count;

    public IEnumerable<MessageSession> All => sessions.Values;

    /// <summary>Gets the consumer whose lock or wait ends first.</summary>
    public BusConsumer? NextToExpire => deadlines.Min;

    /// <summary>Gets a consumer and the session that it gets next; null unless there are both.</summary>
    public (BusConsumer Consumer, MessageSession Session)? NextMatch =>
        waiting.First is { } consumer && available.First is { } session ? (consumer.Value, session.Value) : null;

    /// <summary>Gets a locked session that may have something to deliver.</summary>
    public MessageSession? NextChanged => changed.Count == 0 ? null : changed.First();

    public MessageSession? Find(string id) => sessions.GetValueOrDefault(id);

    /// <summary>Returns a session, which must then get an entry or a lock.</summary>
    public MessageSession Open(string id) => Find(id) ?? (sessions[id] = new(id));

    public void Wait(BusConsumer consumer, long untilMs)
    {
        consumer.Waiting = waiting.AddLast(consumer);
        SetDeadline(consumer, untilMs);
    }

    public void Lock(BusConsumer consumer, MessageSession session, long untilMs)
    {
        Release(consumer);
        (consumer.Session, session.Owner) = (session, consumer);
        SetDeadline(consumer, untilMs);
        Update(session);
    }

    /// <summary>Ends a consumer's lock or wait.</summary>
    public void Release(BusConsumer consumer)
    {
        deadlines.Remove(consumer);
        if (consumer.Waiting is { } place)
        {
            waiting.Remove(place);
        }

        var session = consumer.Session;
        (consumer.Waiting, consumer.Session) = (null, null);
        if (session is not null)
        {
            session.Owner = null;
            Update(session);
        }
    }

    public void SetDeadline(BusConsumer consumer, long untilMs)
    {
        deadlines.Remove(consumer);
        consumer.UntilMs = untilMs;
        deadlines.Add(consumer);
    }

    public void MarkServed(MessageSession session) => changed.Remove(session);

    /// <summary>Must be called after each change of a session's entries, its lock or its consumer's credit.</summary>
    public void Update(MessageSession session)
    {
        var isAvailable = session is { Owner: null, Ready.Count: > 0 };
        if (isAvailable && session.Available is null)
        {
            session.Available = available.AddLast(session);
        }
        else if (!isAvailable && session.Available is { } place)
        {
            available.Remove(place);
            session.Available = null;
        }

        _ = session is { Owner.Holder.HasCredit: true, Ready.Count: > 0 } ? changed.Add(session) : changed.Remove(session);
        if (session is { Owner: null, Count: 0 })
        {
            sessions.Remove(session.Id);
        }
    }
}

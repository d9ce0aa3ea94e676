using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>The clock of a windowed aggregation, and the emission of the windows that it closes.</summary>
internal abstract class WindowProcessor<TKey, TValue, TResult>(TablePlan<Windowed<TKey>, TResult> plan)
    : TableProcessor<TKey, TValue, Windowed<TKey>, TResult>(plan)
{
    private OperatorClock clock = null!;
    private HeldOrigins origins = null!;
    private Serde<TKey> keys = null!;

    protected long CloseTimeMs => clock.CloseTimeMs;

    public override void Initialize()
    {
        base.Initialize();

        // A result is final only if its window is closed for all inputs of a cogroup, so they share the clock.
        var name = Plan.EmitsOnClose || Plan.HasFinalResults ? Plan.Store!.Name : Context.Name;
        clock = Context.Host.Share(name, () => new OperatorClock(Context.Host, name, Plan.Windows!.CloseDelayMs));
        if (Plan.EmitsOnClose)
        {
            var store = (StoreDefinition<TKey, TResult>)Plan.Store!;
            origins = HeldOrigins.Of(Context.Host, store.Name);
            keys = store.KeySerde.ForTopic(store.Changelog.Resolve(Context.ApplicationId), isKey: true);
        }
    }

    public sealed override void Process(in StreamRecord<TKey, TValue> record)
    {
        if (!record.HasKey || (!record.HasValue && Plan.Windows is SlidingWindows))
        {
            Context.Host.RecordDropped(Context.Name, record.HasKey ? DropReason.NullValue : DropReason.NullKey);
            return;
        }

        // Closed windows are emitted first, since writing the record can expire them.
        AdvanceTime(record.TimestampMs);
        Add(record);
    }

    internal sealed override void PrepareCommit() => clock.Save();

    internal sealed override void AdvanceTime(long timeMs)
    {
        var previousMs = CloseTimeMs;
        clock.Advance(timeMs);
        if (Plan.EmitsOnClose && CloseTimeMs > Math.Max(previousMs, 0))
        {
            foreach (var (window, value, timestampMs) in ClosedSince(previousMs))
            {
                var (input, headers) = origins.IsEmpty ? default : origins.Take(BytesOf(window));
                using var scope = Context.Host.Resume(input);
                Forward(new(window, new TableChange<TResult>(new(value)), timestampMs, headers));
            }
        }
    }

    protected sealed override void OnWithheld(Windowed<TKey> key, bool exists, RecordHeader[] headers)
    {
        if (exists && origins.Concerns(headers))
        {
            origins.Hold(BytesOf(key), headers);
        }
        else if (!origins.IsEmpty)
        {
            origins.Take(BytesOf(key));
        }
    }

    protected abstract void Add(in StreamRecord<TKey, TValue> record);

    protected abstract IEnumerable<StoreEntry<Windowed<TKey>, TResult>> ClosedSince(long previousCloseTimeMs);

    private byte[] BytesOf(Windowed<TKey> window) =>
        [.. keys.Serialize(window.Key), .. BitConverter.GetBytes(window.StartMs), .. BitConverter.GetBytes(window.EndMs)];
}

/// <summary>Aggregates in tumbling or hopping windows.</summary>
internal sealed class TimeWindowProcessor<TKey, TValue, TResult>(
    TablePlan<Windowed<TKey>, TResult> plan, TimeWindows windows, AggregateStep<TKey, TValue, TResult> add)
    : WindowProcessor<TKey, TValue, TResult>(plan)
{
    protected override void Add(in StreamRecord<TKey, TValue> record)
    {
        // The start becomes negative if it overflows.
        for (var start = FirstStartAt(record.TimestampMs); start >= 0 && start <= record.TimestampMs; start += windows.AdvanceMs)
        {
            var window = new Windowed<TKey>(record.Key, start, Milliseconds.Add(start, windows.SizeMs));
            if (window.EndMs <= CloseTimeMs)
            {
                Context.Host.RecordDropped(Context.Name, DropReason.WindowClosed);
                continue;
            }

            var (aggregate, timestampMs) = Rows!.Get(window);
            Update(window, new(add(record.Key, record.MaybeValue, aggregate)), Math.Max(record.TimestampMs, timestampMs), record.Headers);
        }
    }

    protected override IEnumerable<StoreEntry<Windowed<TKey>, TResult>> ClosedSince(long previousCloseTimeMs)
    {
        var (from, to) = (FirstStartAt(previousCloseTimeMs), CloseTimeMs - windows.SizeMs);
        return from > to ? [] : Context.GetWindowStore<TKey, TResult>(Plan.Store!.Name).FetchAll(from, to);
    }

    /// <summary>Returns the start of the earliest window that ends after the given time.</summary>
    private long FirstStartAt(long timeMs) =>
        Math.Max(0, timeMs - windows.SizeMs + windows.AdvanceMs) / windows.AdvanceMs * windows.AdvanceMs;
}

internal sealed class SessionWindowProcessor<TKey, TValue, TResult>(
    TablePlan<Windowed<TKey>, TResult> plan,
    long gapMs,
    AggregateStep<TKey, TValue, TResult> add,
    AggregateStep<TKey, TResult, TResult> merge) : WindowProcessor<TKey, TValue, TResult>(plan)
{
    private readonly List<Windowed<TKey>> absorbed = [];

    private ISessionStore<TKey, TResult> Store => field ??= Context.GetSessionStore<TKey, TResult>(Plan.Store!.Name);

    protected override void Add(in StreamRecord<TKey, TValue> record)
    {
        var (start, end, aggregate) = (record.TimestampMs, record.TimestampMs, default(Maybe<TResult>));
        absorbed.Clear();
        foreach (var (session, value, _) in Store.FindSessions(record.Key, Math.Max(0, start - gapMs), Milliseconds.Add(end, gapMs)))
        {
            absorbed.Add(session);
            aggregate = merge(record.Key, new(value), aggregate);
            (start, end) = (Math.Min(start, session.StartMs), Math.Max(end, session.EndMs));
        }

        if (end < CloseTimeMs)
        {
            Context.Host.RecordDropped(Context.Name, DropReason.WindowClosed);
            return;
        }

        // The aggregator runs before the deletions, so that skipping a record on which it fails loses no session.
        aggregate = add(record.Key, record.MaybeValue, aggregate);
        if (start != end)
        {
            foreach (var session in absorbed)
            {
                Update(session, default, session.EndMs, record.Headers);
            }
        }

        Update(new(record.Key, start, end), new(aggregate), end, record.Headers);
    }

    protected override IEnumerable<StoreEntry<Windowed<TKey>, TResult>> ClosedSince(long previousCloseTimeMs) =>
        Store.FetchAll(Math.Max(0, previousCloseTimeMs), CloseTimeMs - 1);
}

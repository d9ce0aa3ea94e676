namespace ActorBroker.Streams;

/// <summary>
/// Maintains one window for each distinct set of records (KIP-450). A record's left window ends at its timestamp, and
/// its right window starts just after it. A window's timestamp is that of its latest record.
/// </summary>
internal sealed class SlidingWindowProcessor<TKey, TValue, TResult>(
    TablePlan<Windowed<TKey>, TResult> plan, long sizeMs, AggregateStep<TKey, TValue, TResult> add)
    : WindowProcessor<TKey, TValue, TResult>(plan)
{
    /// <summary>The existing windows that contain the current record, latest first.</summary>
    private readonly List<(long StartMs, TimestampedRow<TResult> Row)> containing = [];

    private IWindowStore<TKey, TResult> Store => field ??= Context.GetWindowStore<TKey, TResult>(Plan.Store!.Name);

    protected override void Add(in StreamRecord<TKey, TValue> record)
    {
        var time = record.TimestampMs;
        if (Milliseconds.Add(time, sizeMs) < CloseTimeMs)
        {
            Context.Host.RecordDropped(Context.Name, DropReason.WindowClosed);
            return;
        }

        var (preceding, right) = ReadWindows(record.Key, time);
        var leftStart = Math.Max(0, time - sizeMs);
        var left = containing is [.., var earliest] && earliest.StartMs == leftStart ? earliest.Row : default;
        if (time < sizeMs)
        {
            for (var i = containing.Count - (left.Exists ? 2 : 1); i >= 0; i--)
            {
                AddTo(containing[i].StartMs, containing[i].Row, record);
            }

            CreateRightWindow(right, record);
            CreateWindowAfter(left, record);
            AddTo(0, left, record);
            return;
        }

        foreach (var (start, row) in containing)
        {
            AddTo(start, row, record);
        }

        if (left.Exists && left.TimestampMs == time)
        {
            return;
        }

        CreateWindowAfter(preceding.Exists ? preceding : left, record);
        if (!left.Exists)
        {
            AddTo(leftStart, preceding.TimestampMs >= leftStart ? preceding : default, record);
        }

        CreateRightWindow(right, record);
    }

    protected override IEnumerable<StoreEntry<Windowed<TKey>, TResult>> ClosedSince(long previousCloseTimeMs) =>
        CloseTimeMs <= sizeMs ? [] : Store.FetchAll(Math.Max(0, previousCloseTimeMs - sizeMs), CloseTimeMs - sizeMs - 1);

    /// <summary>Returns the latest window that ends before the record, and the content of its right window if that is needed.</summary>
    private (TimestampedRow<TResult> Preceding, TimestampedRow<TResult> Right) ReadWindows(TKey key, long time)
    {
        var (preceding, hasRight) = (default(TimestampedRow<TResult>), false);
        containing.Clear();
        foreach (var entry in Store.Fetch(key, Math.Max(0, time - (2 * sizeMs)), Milliseconds.Add(time, 1), descending: true))
        {
            var row = new TimestampedRow<TResult>(new(entry.Value), entry.TimestampMs);
            if (entry.Key.StartMs > time)
            {
                hasRight = true;
            }
            else if (entry.Key.StartMs >= time - sizeMs)
            {
                containing.Add((entry.Key.StartMs, row));
            }
            else
            {
                preceding = row;
                break;
            }
        }

        // The right window gets a separate copy, because an aggregator may change its argument in place.
        var needsRight = !hasRight && containing.Count > 0 && containing[0].Row.TimestampMs > time;
        return (preceding, needsRight ? Rows!.Get(WindowAt(key, containing[0].StartMs)) : default);
    }

    /// <summary>Creates the previous record's right window, if the current record is the first to fall into it.</summary>
    private void CreateWindowAfter(TimestampedRow<TResult> previous, in StreamRecord<TKey, TValue> record)
    {
        var start = previous.TimestampMs + 1;
        if (previous.Exists && start <= record.TimestampMs && start >= record.TimestampMs - sizeMs
            && !containing.Exists(window => window.StartMs == start))
        {
            AddTo(start, default, record);
        }
    }

    private void CreateRightWindow(TimestampedRow<TResult> content, in StreamRecord<TKey, TValue> record)
    {
        if (content.Exists)
        {
            Update(WindowAt(record.Key, record.TimestampMs + 1), new(content.Value), content.TimestampMs, record.Headers);
        }
    }

    private void AddTo(long startMs, TimestampedRow<TResult> row, in StreamRecord<TKey, TValue> record)
    {
        var window = WindowAt(record.Key, startMs);
        if (window.EndMs < CloseTimeMs)
        {
            Context.Host.RecordDropped(Context.Name, DropReason.WindowClosed);
            return;
        }

        Update(window, new(add(record.Key, record.MaybeValue, row.Value)), Math.Max(record.TimestampMs, row.TimestampMs), record.Headers);
    }

    private Windowed<TKey> WindowAt(TKey key, long startMs) => new(key, startMs, Milliseconds.Add(startMs, sizeMs));
}

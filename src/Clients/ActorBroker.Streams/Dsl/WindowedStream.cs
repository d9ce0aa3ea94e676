namespace ActorBroker.Streams;

/// <summary>A stream's records by key and by tumbling, hopping or sliding window.</summary>
public sealed class WindowedStream<TKey, TValue>
{
    private readonly GroupedStream<TKey, TValue> grouped;
    private readonly AggregationWindows windows;
    private readonly bool emitOnClose;

    internal WindowedStream(GroupedStream<TKey, TValue> grouped, AggregationWindows windows, bool emitOnClose)
    {
        ArgumentNullException.ThrowIfNull(windows);
        (this.grouped, this.windows, this.emitOnClose) = (grouped, windows, emitOnClose);
    }

    /// <summary>Emits each window's result once, when the window closes, instead of on every update.</summary>
    public WindowedStream<TKey, TValue> EmitOnClose() => new(grouped, windows, emitOnClose: true);

    /// <summary>Counts each window's records.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<long>? store = null, string? name = null) =>
        grouped.Counting(store, name, windows).Build(windows, emitOnClose);

    /// <summary>Combines each window's values. The function receives the aggregate and a value.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(
        Func<TValue, TValue, TValue?> reducer, Materialized<TValue>? store = null, string? name = null) =>
        grouped.Reducing(reducer, store, name).Build(windows, emitOnClose);

    /// <summary>Folds each window's values. The function receives the key, a value and the aggregate.</summary>
    public KTable<Windowed<TKey>, TResult> Aggregate<TResult>(
        Func<TResult> seed, Func<TKey, TValue, TResult, TResult?> aggregator, Materialized<TResult>? store = null, string? name = null) =>
        grouped.Aggregating(seed, AggregateSteps.Aggregate(seed, aggregator), store, name).Build(windows, emitOnClose);
}

/// <summary>A stream's records by key and session. A session that grows is deleted and replaced.</summary>
public sealed class SessionWindowedStream<TKey, TValue>
{
    private readonly GroupedStream<TKey, TValue> grouped;
    private readonly SessionWindows windows;
    private readonly bool emitOnClose;

    internal SessionWindowedStream(GroupedStream<TKey, TValue> grouped, SessionWindows windows, bool emitOnClose)
    {
        ArgumentNullException.ThrowIfNull(windows);
        (this.grouped, this.windows, this.emitOnClose) = (grouped, windows, emitOnClose);
    }

    /// <summary>Emits each session's result once, when the session closes, instead of on every update.</summary>
    public SessionWindowedStream<TKey, TValue> EmitOnClose() => new(grouped, windows, emitOnClose: true);

    /// <summary>Counts each session's records.</summary>
    public KTable<Windowed<TKey>, long> Count(Materialized<long>? store = null, string? name = null) =>
        grouped.Counting(store, name).Build(windows, emitOnClose, static (_, session, count) => new(count.Value + session.Value));

    /// <summary>Combines each session's values. The function also merges sessions.</summary>
    public KTable<Windowed<TKey>, TValue> Reduce(
        Func<TValue, TValue, TValue?> reducer, Materialized<TValue>? store = null, string? name = null) =>
        grouped.Reducing(reducer, store, name).Build(windows, emitOnClose, AggregateSteps.Reduce<TKey, TValue>(reducer));

    /// <summary>Folds each session's values. The merger receives the key, the aggregate so far and the next session's.</summary>
    public KTable<Windowed<TKey>, TResult> Aggregate<TResult>(
        Func<TResult> seed,
        Func<TKey, TValue, TResult, TResult?> aggregator,
        Func<TKey, TResult, TResult, TResult> merger,
        Materialized<TResult>? store = null,
        string? name = null) => grouped.Aggregating(seed, AggregateSteps.Aggregate(seed, aggregator), store, name)
        .Build(windows, emitOnClose, AggregateSteps.Merge(seed, merger));
}

namespace ActorBroker.Streams;

/// <summary>Several grouped streams that are aggregated into one table. They need equal partition counts.</summary>
public sealed class CogroupedStream<TKey, TResult>
{
    private readonly Func<TResult> seed;
    private readonly IAggregationInput<TKey, TResult>[] inputs;

    internal CogroupedStream(Func<TResult> seed, IAggregationInput<TKey, TResult>[] inputs) => (this.seed, this.inputs) = (seed, inputs);

    /// <summary>Returns this cogroup with another input.</summary>
    public CogroupedStream<TKey, TResult> Cogroup<TValue>(
        GroupedStream<TKey, TValue> other, Func<TKey, TValue, TResult, TResult?> aggregator)
    {
        ArgumentNullException.ThrowIfNull(other);
        var input = other.AsInput(AggregateSteps.Aggregate(seed, aggregator));
        inputs[0].Graph.CheckSame(input.Graph);
        return new(seed, [.. inputs, input]);
    }

    /// <summary>Aggregates the inputs by key.</summary>
    public KTable<TKey, TResult> Aggregate(Materialized<TResult>? store = null, string? name = null) => Aggregating(store, name).Build();

    /// <summary>Divides each key's records into tumbling or hopping windows.</summary>
    public WindowedCogroup<TKey, TResult> WindowedBy(TimeWindows windows) => new(this, windows, merge: null);

    /// <summary>Divides each key's records into sliding windows.</summary>
    public WindowedCogroup<TKey, TResult> WindowedBy(SlidingWindows windows) => new(this, windows, merge: null);

    /// <summary>Divides each key's records into sessions. The merger receives the key and two aggregates.</summary>
    public WindowedCogroup<TKey, TResult> WindowedBy(SessionWindows windows, Func<TKey, TResult, TResult, TResult> merger) =>
        new(this, windows, AggregateSteps.Merge(seed, merger));

    internal StreamAggregation<TKey, TResult> Aggregating(Materialized<TResult>? store, string? name) =>
        new(StreamAggregation<TKey, TResult>.CogroupPrefix, inputs, store, name) { Seed = seed };
}

/// <summary>A cogroup's records by key and window.</summary>
public sealed class WindowedCogroup<TKey, TResult>
{
    private readonly CogroupedStream<TKey, TResult> cogroup;
    private readonly AggregationWindows windows;
    private readonly AggregateStep<TKey, TResult, TResult>? merge;
    private readonly bool emitOnClose;

    internal WindowedCogroup(
        CogroupedStream<TKey, TResult> cogroup,
        AggregationWindows windows,
        AggregateStep<TKey, TResult, TResult>? merge,
        bool emitOnClose = false)
    {
        ArgumentNullException.ThrowIfNull(windows);
        (this.cogroup, this.windows, this.merge, this.emitOnClose) = (cogroup, windows, merge, emitOnClose);
    }

    /// <summary>Emits each window's result once, when a record of any input closes the window.</summary>
    public WindowedCogroup<TKey, TResult> EmitOnClose() => new(cogroup, windows, merge, emitOnClose: true);

    /// <summary>Aggregates the inputs by key and window.</summary>
    public KTable<Windowed<TKey>, TResult> Aggregate(Materialized<TResult>? store = null, string? name = null) =>
        cogroup.Aggregating(store, name).Build(windows, emitOnClose, merge);
}

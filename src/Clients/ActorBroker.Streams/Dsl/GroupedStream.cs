namespace ActorBroker.Streams;

/// <summary>A stream's records by key. An aggregation without windows drops records with a null key or value.</summary>
public sealed class GroupedStream<TKey, TValue>
{
    private const string AggregatePrefix = "KSTREAM-AGGREGATE";

    private readonly KStream<TKey, TValue> stream;
    private readonly string? groupName;

    internal GroupedStream(KStream<TKey, TValue> stream, string? groupName) => (this.stream, this.groupName) = (stream, groupName);

    /// <summary>Counts each key's records.</summary>
    public KTable<TKey, long> Count(Materialized<long>? store = null, string? name = null) => Counting(store, name).Build();

    /// <summary>Combines each key's values. The function receives the aggregate and a value; null deletes the row.</summary>
    public KTable<TKey, TValue> Reduce(Func<TValue, TValue, TValue?> reducer, Materialized<TValue>? store = null, string? name = null) =>
        Reducing(reducer, store, name).Build();

    /// <summary>Folds each key's values. The function receives the key, a value and the aggregate; null deletes the row.</summary>
    public KTable<TKey, TResult> Aggregate<TResult>(
        Func<TResult> seed, Func<TKey, TValue, TResult, TResult?> aggregator, Materialized<TResult>? store = null, string? name = null) =>
        Aggregating(seed, AggregateSteps.Aggregate(seed, aggregator), store, name).Build();

    /// <summary>Divides each key's records into tumbling or hopping windows.</summary>
    public WindowedStream<TKey, TValue> WindowedBy(TimeWindows windows) => new(this, windows, emitOnClose: false);

    /// <summary>Divides each key's records into sliding windows.</summary>
    public WindowedStream<TKey, TValue> WindowedBy(SlidingWindows windows) => new(this, windows, emitOnClose: false);

    /// <summary>Divides each key's records into sessions.</summary>
    public SessionWindowedStream<TKey, TValue> WindowedBy(SessionWindows windows) => new(this, windows, emitOnClose: false);

    /// <summary>Starts an aggregation of several streams into one table, with this stream as the first input.</summary>
    public CogroupedStream<TKey, TResult> Cogroup<TResult>(Func<TResult> seed, Func<TKey, TValue, TResult, TResult?> aggregator) =>
        new(seed, [AsInput(AggregateSteps.Aggregate(seed, aggregator))]);

    internal AggregationInput<TKey, TValue, TResult> AsInput<TResult>(AggregateStep<TKey, TValue, TResult> add) =>
        new(stream, groupName, add);

    internal StreamAggregation<TKey, long> Counting(Materialized<long>? store, string? name, AggregationWindows? windows = null)
    {
        if (store is { Name: null } && windows is not SlidingWindows)
        {
            // Kafka Streams skips a number here, and all later names depend on it.
            stream.Graph.NextName(AggregatePrefix);
        }

        return Aggregating(static () => 0L, AggregateSteps.Count<TKey, TValue>(), store, name);
    }

    internal StreamAggregation<TKey, TValue> Reducing(Func<TValue, TValue, TValue?> reducer, Materialized<TValue>? store, string? name) =>
        new("KSTREAM-REDUCE", [AsInput(AggregateSteps.Reduce<TKey, TValue>(reducer))], store, name, store?.ValueSerde ?? stream.Values);

    internal StreamAggregation<TKey, TResult> Aggregating<TResult>(
        Func<TResult> seed, AggregateStep<TKey, TValue, TResult> add, Materialized<TResult>? store, string? name) =>
        new(AggregatePrefix, [AsInput(add)], store, name) { Seed = seed };
}

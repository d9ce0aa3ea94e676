namespace ActorBroker.Streams;

/// <summary>A table's rows by group. A row's change subtracts its old value and then adds its new value.</summary>
public sealed class GroupedTable<TKey, TValue>
{
    private readonly GraphBuilder graph;
    private readonly GraphNode node;
    private readonly string? groupName;
    private readonly Serde<TKey> keys;
    private readonly Serde<TValue> values;
    private GraphNode? source;

    internal GroupedTable(GraphBuilder graph, GraphNode node, string? groupName, Serde<TKey> keys, Serde<TValue> values) =>
        (this.graph, this.node, this.groupName, this.keys, this.values) = (graph, node, groupName, keys, values);

    /// <summary>Counts each group's rows. A group that becomes empty has the count 0.</summary>
    public KTable<TKey, long> Count(Materialized<long>? store = null, string? name = null) =>
        Build("KTABLE-AGGREGATE", AggregateSteps.Count<TKey, TValue>(), AggregateSteps.Count<TKey, TValue>(-1), store, null, name);

    /// <summary>Combines each group's values. Both functions receive the aggregate and a value.</summary>
    public KTable<TKey, TValue> Reduce(
        Func<TValue, TValue, TValue?> add,
        Func<TValue, TValue, TValue?> subtract,
        Materialized<TValue>? store = null,
        string? name = null) => Build(
        "KTABLE-REDUCE", AggregateSteps.Reduce<TKey, TValue>(add), AggregateSteps.Reduce<TKey, TValue>(subtract), store, values, name);

    /// <summary>Folds each group's values. Both functions receive the key, a value and the aggregate.</summary>
    public KTable<TKey, TResult> Aggregate<TResult>(
        Func<TResult> seed,
        Func<TKey, TValue, TResult, TResult?> add,
        Func<TKey, TValue, TResult, TResult?> subtract,
        Materialized<TResult>? store = null,
        string? name = null) =>
        Build("KTABLE-AGGREGATE", AggregateSteps.Aggregate(seed, add), AggregateSteps.Aggregate(seed, subtract), store, null, name);

    private KTable<TKey, TResult> Build<TResult>(
        string prefix,
        AggregateStep<TKey, TValue, TResult> add,
        AggregateStep<TKey, TValue, TResult> subtract,
        Materialized<TResult>? store,
        Serde<TResult>? serde,
        string? name)
    {
        var storeName = graph.StoreName("KTABLE-AGGREGATE", store?.Name);
        var (sinkName, sourceName) = (graph.NextName("KSTREAM-SINK", name, "-sink"), graph.NextName("KSTREAM-SOURCE", name, "-source"));
        if (source is null || groupName is null)
        {
            var topic = graph.AddRepartitionTopic($"{groupName ?? storeName}-repartition");
            var changes = new TableChangeSerde<TValue>(values);
            graph.AddSink(sinkName, [node], topic, keys, changes);
            source = graph.AddSource(sourceName, [topic], keys, changes);
        }

        var plan = new TablePlan<TKey, TResult>();
        name = graph.NextName(prefix, name);
        var aggregate = graph.Add(name, () => new TableAggregateProcessor<TKey, TValue, TResult>(plan, add, subtract), [source]);
        return new KTable<TKey, TResult>(graph, aggregate, plan, keys, store?.ValueSerde ?? serde).StoredIn(storeName, store ?? new());
    }
}

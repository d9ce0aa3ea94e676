namespace ActorBroker.Streams;

/// <summary>One input of an aggregation, with its value type hidden.</summary>
internal interface IAggregationInput<TKey, TResult>
{
    GraphBuilder Graph { get; }

    Serde<TKey> Keys { get; }

    bool NeedsTopicName { get; }

    GraphNode Partition(string defaultTopicPrefix);

    StreamProcessor Create(TablePlan<TKey, TResult> plan);

    StreamProcessor Create(TablePlan<Windowed<TKey>, TResult> plan, AggregateStep<TKey, TResult, TResult>? merge);
}

internal sealed class AggregationInput<TKey, TValue, TResult>(
    KStream<TKey, TValue> stream, string? groupName, AggregateStep<TKey, TValue, TResult> add) : IAggregationInput<TKey, TResult>
{
    public GraphBuilder Graph => stream.Graph;

    public Serde<TKey> Keys => stream.Keys;

    public bool NeedsTopicName => stream.IsRekeyed && groupName is null;

    public GraphNode Partition(string defaultTopicPrefix) => stream.PartitionedByKey(groupName ?? defaultTopicPrefix).Node;

    public StreamProcessor Create(TablePlan<TKey, TResult> plan) => new StreamAggregateProcessor<TKey, TValue, TResult>(plan, add);

    public StreamProcessor Create(TablePlan<Windowed<TKey>, TResult> plan, AggregateStep<TKey, TResult, TResult>? merge) =>
        plan.Windows! switch
        {
            TimeWindows time => new TimeWindowProcessor<TKey, TValue, TResult>(plan, time, add),
            SlidingWindows sliding => new SlidingWindowProcessor<TKey, TValue, TResult>(plan, sliding.SizeMs, add),
            var sessions => new SessionWindowProcessor<TKey, TValue, TResult>(plan, sessions.SizeMs, add, merge!),
        };
}

/// <summary>Adds the repartition topics, store and processors of an aggregation or a cogroup.</summary>
internal sealed class StreamAggregation<TKey, TResult>(
    string prefix, IAggregationInput<TKey, TResult>[] inputs, Materialized<TResult>? store, string? name, Serde<TResult>? inputSerde = null)
{
    public const string CogroupPrefix = "COGROUPKSTREAM-AGGREGATE";

    private readonly GraphBuilder graph = inputs[0].Graph;
    private readonly Serde<TKey> keys = inputs[0].Keys;
    private readonly Materialized<TResult> settings = store ?? new();

    public Func<TResult>? Seed { get; init; }

    private Serde<TResult> Values => settings.ValueSerde ?? inputSerde ?? graph.Serdes.Get<TResult>();

    public KTable<TKey, TResult> Build()
    {
        var definition = settings.DefineKeyValue(graph.StoreName(prefix, settings.Name), keys, Values);
        var plan = new TablePlan<TKey, TResult> { Store = graph.AddStore(definition), Seed = Seed };
        return new(graph, AddNodes<TKey>(definition.Name, input => input.Create(plan)), plan, keys, Values);
    }

    public KTable<Windowed<TKey>, TResult> Build(
        AggregationWindows windows, bool emitOnClose, AggregateStep<TKey, TResult, TResult>? merge = null)
    {
        var hasSessions = windows is SessionWindows;
        var storeName = graph.StoreName(prefix, settings.Name);
        var definition = settings.DefineWindowed(storeName, keys, Values, hasSessions ? null : windows.SizeMs, windows.MinRetentionMs);
        var plan = new TablePlan<Windowed<TKey>, TResult>
        {
            Store = graph.AddStore(definition),
            Seed = hasSessions ? null : Seed,
            Windows = windows,
            EmitsOnClose = emitOnClose,
            AdaptStore = opened => hasSessions
                ? new SessionRows<TKey, TResult>((ISessionStore<TKey, TResult>)opened)
                : new WindowRows<TKey, TResult>((IWindowStore<TKey, TResult>)opened),
        };
        var serde = hasSessions
            ? StreamSerdes.SessionWindowed(keys)
            : StreamSerdes.TimeWindowed(keys, TimeSpan.FromMilliseconds(windows.SizeMs));
        return new(graph, AddNodes<Windowed<TKey>>(storeName, input => input.Create(plan, merge)), plan, serde, Values);
    }

    private GraphNode AddNodes<TTableKey>(string storeName, Func<IAggregationInput<TKey, TResult>, StreamProcessor> create)
    {
        if (prefix != CogroupPrefix)
        {
            return graph.Add(graph.NextName(prefix, name), () => create(inputs[0]), [inputs[0].Partition(storeName)], storeName);
        }

        var firstUnnamed = Array.FindIndex(inputs, static input => input.NeedsTopicName);
        GraphNode[] parents = [.. inputs.Select((input, i) => input.Partition(i == firstUnnamed ? storeName : $"{storeName}-{i}"))];
        graph.Copartition(parents);
        var aggregators = inputs
            .Select((input, i) =>
                graph.Add(graph.NextName(prefix, name, $"-cogroup-agg-{i}"), () => create(input), [parents[i]], storeName))
            .ToArray();
        var mergeName = graph.NextName("COGROUPKSTREAM-MERGE", name, "-cogroup-merge");
        return graph.Add(mergeName, static () => new PassThroughProcessor<TTableKey, TableChange<TResult>>(), aggregators);
    }
}

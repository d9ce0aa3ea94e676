namespace ActorBroker.Streams;

/// <summary>Builds a topology from streams and tables. A builder is not thread-safe.</summary>
public sealed class StreamBuilder
{
    private readonly GraphBuilder graph = new();

    /// <summary>Gets the serdes by type. Register a serde before the first operator that needs it.</summary>
    public SerdeRegistry Serdes => graph.Serdes;

    /// <summary>Reads a topic as a stream. Use nullable type arguments if it has null keys or values.</summary>
    public KStream<TKey, TValue> Stream<TKey, TValue>(string topic, Consumed<TKey, TValue>? consumed = null, string? name = null) =>
        Stream([topic], consumed, name);

    /// <summary>Reads several topics as one stream.</summary>
    public KStream<TKey, TValue> Stream<TKey, TValue>(
        IEnumerable<string> topics, Consumed<TKey, TValue>? consumed = null, string? name = null) =>
        Read(graph.NextName("KSTREAM-SOURCE", name), topics, consumed ?? new(), isShared: true);

    /// <summary>Reads a topic as a table: a record replaces its key's row, and a null value deletes it.</summary>
    /// <remarks>Without <paramref name="store"/>, the table has a store only if a later operator needs one.</remarks>
    public KTable<TKey, TValue> Table<TKey, TValue>(
        string topic, Materialized<TValue>? store = null, Consumed<TKey, TValue>? consumed = null, string? name = null) =>
        ReadTable(topic, store, consumed ?? new(), name, isGlobal: false);

    /// <summary>Reads all partitions of a topic into a table on every instance, for joins without repartitioning.</summary>
    public GlobalKTable<TKey, TValue> GlobalTable<TKey, TValue>(
        string topic, string? store = null, Consumed<TKey, TValue>? consumed = null, string? name = null)
    {
        var table = ReadTable(topic, new(Name: store) { Logging = false, Caching = false }, consumed ?? new(), name, isGlobal: true);
        table.Node.IsGlobal = true;
        return new(graph, table.Plan.Store!.Name);
    }

    /// <summary>Adds a key-value store for custom processors. With a history retention, it is a versioned store.</summary>
    public StreamBuilder AddKeyValueStore<TKey, TValue>(Materialized<TValue> store, Serde<TKey>? keySerde = null)
    {
        graph.AddStore(store.DefineKeyValue(NameOf(store), keySerde ?? Serdes.Get<TKey>(), ValuesOf(store)));
        return this;
    }

    /// <summary>Adds a window store for custom processors. Its default retention is the window size.</summary>
    /// <remarks>With <paramref name="retainDuplicates"/>, a write adds a value to its window instead of replacing it.</remarks>
    public StreamBuilder AddWindowStore<TKey, TValue>(
        Materialized<TValue> store, TimeSpan windowSize, bool retainDuplicates = false, Serde<TKey>? keySerde = null)
    {
        var sizeMs = Milliseconds.Of(windowSize, minMs: 1);
        var definition = store.DefineWindowed(NameOf(store), keySerde ?? Serdes.Get<TKey>(), ValuesOf(store), sizeMs, sizeMs);
        graph.AddStore(definition with { RetainDuplicates = retainDuplicates, Caching = store.Caching && !retainDuplicates });
        return this;
    }

    /// <summary>Adds a session store for custom processors. It must have a retention.</summary>
    public StreamBuilder AddSessionStore<TKey, TValue>(Materialized<TValue> store, Serde<TKey>? keySerde = null)
    {
        var name = NameOf(store);
        graph.AddStore(store.Retention is null
            ? throw new ArgumentException($"Session store '{name}' needs a Retention.", nameof(store))
            : store.DefineWindowed(name, keySerde ?? Serdes.Get<TKey>(), ValuesOf(store), windowSizeMs: null, minRetentionMs: 1));
        return this;
    }

    /// <summary>Returns the topology. The builder accepts no operators afterwards.</summary>
    /// <exception cref="InvalidOperationException">There is no source, or a store is missing or unused.</exception>
    public StreamTopology Build() => graph.Build();

    private static string NameOf<TValue>(Materialized<TValue> store) =>
        store?.Name ?? throw new ArgumentException("A store for custom processors needs a name.", nameof(store));

    private Serde<TValue> ValuesOf<TValue>(Materialized<TValue> store) => store.ValueSerde ?? Serdes.Get<TValue>();

    private KTable<TKey, TValue> ReadTable<TKey, TValue>(
        string topic, Materialized<TValue>? store, Consumed<TKey, TValue> consumed, string? name, bool isGlobal)
    {
        var storeName = graph.StoreName(topic, store?.Name);
        consumed = consumed with { ValueSerde = consumed.ValueSerde ?? store?.ValueSerde };
        return Read(graph.NextName("KSTREAM-SOURCE", name, "-source"), [topic], consumed, isShared: !isGlobal)
            .AsTable(graph.NextName("KTABLE-SOURCE", name), storeName, store);
    }

    private KStream<TKey, TValue> Read<TKey, TValue>(
        string name, IEnumerable<string> topics, Consumed<TKey, TValue> consumed, bool isShared)
    {
        ArgumentNullException.ThrowIfNull(topics);
        TopologyTopic[] references = [.. topics.Distinct().Select(static topic => new TopologyTopic(GraphBuilder.CheckName(topic)))];
        if (references is [])
        {
            throw new ArgumentException("A stream needs at least one topic.", nameof(topics));
        }

        var (keys, values) = (consumed.KeySerde ?? Serdes.Get<TKey>(), consumed.ValueSerde ?? Serdes.Get<TValue>());
        var node = graph.AddSource(name, references, keys, values, consumed.TimestampExtractor, isShared ? consumed : null);
        return new(graph, node, keys, values, isRekeyed: false);
    }
}

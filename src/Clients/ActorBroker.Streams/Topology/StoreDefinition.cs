using System.Globalization;
using ActorBroker.Records;

namespace ActorBroker.Streams;

internal enum StateStoreKind
{
    KeyValue,
    Window,
    Session,
    Versioned,
}

/// <summary>Recovers a store's type arguments without reflection.</summary>
internal interface IStoreDefinitionVisitor<out TResult>
{
    TResult Visit<TKey, TValue>(StoreDefinition<TKey, TValue> definition);
}

/// <summary>Describes a store, of which each task of a subtopology has one instance.</summary>
internal abstract record StoreDefinition(string Name, StateStoreKind Kind)
{
    /// <summary>The time by which a changelog outlives its store's retention, to allow for clock drift: Java's day.</summary>
    private const long ChangelogMarginMs = 86_400_000;

    /// <summary>Gets the retention of windows or sessions, or the history retention of versions.</summary>
    public long RetentionMs { get; init; }

    public long WindowSizeMs { get; init; }

    public bool RetainDuplicates { get; init; }

    public bool Logging { get; init; } = true;

    public bool Caching { get; init; }

    /// <summary>Gets whether the name comes from the builder's counter, so that it changes with the topology.</summary>
    public bool HasGeneratedName { get; init; }

    /// <summary>Gets whether this is an operator's buffer: its changelog has wall-clock timestamps.</summary>
    public bool IsBuffer { get; init; }

    public RecordHeader[]? ChangelogHeaders { get; init; }

    public IReadOnlyDictionary<string, string>? ChangelogOverrides { get; init; }

    public TopologyTopic Changelog => new($"{Name}-changelog", IsInternal: true);

    public SortedDictionary<string, string> ChangelogConfig()
    {
        var config = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["cleanup.policy"] = "compact",
            ["message.timestamp.type"] = "CreateTime",
        };
        var retention = (RetentionMs + ChangelogMarginMs).ToString(CultureInfo.InvariantCulture);
        if (Kind == StateStoreKind.Versioned)
        {
            config["min.compaction.lag.ms"] = retention;
        }
        else if (Kind != StateStoreKind.KeyValue)
        {
            config["cleanup.policy"] = RetainDuplicates ? "delete" : "compact,delete";
            config["retention.ms"] = retention;
        }

        foreach (var (key, value) in ChangelogOverrides?.AsEnumerable() ?? [])
        {
            config[key] = value;
        }

        return config;
    }

    public abstract TResult Accept<TResult>(IStoreDefinitionVisitor<TResult> visitor);
}

/// <summary>A store's definition with its serdes. The key of a window or session store is the key without the window.</summary>
internal sealed record StoreDefinition<TKey, TValue>(string Name, StateStoreKind Kind, Serde<TKey> KeySerde, Serde<TValue> ValueSerde)
    : StoreDefinition(Name, Kind)
{
    public Serde<TKey> KeySerde { get; } = KeySerde.ForState();

    public Serde<TValue> ValueSerde { get; } = ValueSerde.ForState();

    public override TResult Accept<TResult>(IStoreDefinitionVisitor<TResult> visitor) => visitor.Visit(this);

    public override string ToString() => $"a {Kind} store of {typeof(TKey)} and {typeof(TValue)}";
}

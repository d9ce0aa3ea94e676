namespace ActorBroker.Streams;

/// <summary>The settings of a store. A string converts to a store with that name.</summary>
/// <param name="Name">The name for queries and the changelog. A generated name changes when operators are added.</param>
public sealed record Materialized<TValue>(string? Name = null)
{
    /// <summary>Gets the serde of the values. The default is the input's serde if values are unchanged, or the type's.</summary>
    public Serde<TValue>? ValueSerde { get; init; }

    /// <summary>Gets how long windows or sessions remain readable. The default is the minimum that they need.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>Gets how long old versions remain readable. Setting it makes a key-value store a versioned store.</summary>
    public TimeSpan? HistoryRetention { get; init; }

    /// <summary>Gets whether the record cache may combine a key's updates. The default is true.</summary>
    public bool Caching { get; init; } = true;

    /// <summary>Gets whether the store has a changelog, without which its state can be lost. The default is true.</summary>
    public bool Logging { get; init; } = true;

    /// <summary>Gets additional settings for the changelog topic.</summary>
    public IReadOnlyDictionary<string, string>? ChangelogConfig { get; init; }

    /// <summary>Creates the default settings for a store with the given name.</summary>
    public static implicit operator Materialized<TValue>(string name) => new(Name: name);

    internal StoreDefinition<TKey, TValue> DefineKeyValue<TKey>(string name, Serde<TKey> keys, Serde<TValue> values)
    {
        if (Retention is not null)
        {
            throw new ArgumentException($"Store '{name}' has no windows, so Retention does not apply. Remove it.");
        }

        return HistoryRetention is { } history
            ? Define(name, StateStoreKind.Versioned, keys, values) with { RetentionMs = Milliseconds.Of(history), Caching = false }
            : Define(name, StateStoreKind.KeyValue, keys, values);
    }

    internal StoreDefinition<TKey, TValue> DefineWindowed<TKey>(
        string name, Serde<TKey> keys, Serde<TValue> values, long? windowSizeMs, long minRetentionMs)
    {
        if (HistoryRetention is not null)
        {
            throw new ArgumentException($"Store '{name}' has windows, so it cannot be versioned. Use Retention, not HistoryRetention.");
        }

        var retentionMs = Retention is { } retention ? Milliseconds.Of(retention) : minRetentionMs;
        if (retentionMs < minRetentionMs)
        {
            throw new ArgumentException($"The windows of store '{name}' need a Retention of at least {minRetentionMs} ms.");
        }

        var kind = windowSizeMs is null ? StateStoreKind.Session : StateStoreKind.Window;
        return Define(name, kind, keys, values) with { RetentionMs = retentionMs, WindowSizeMs = windowSizeMs ?? 0 };
    }

    private StoreDefinition<TKey, TValue> Define<TKey>(string name, StateStoreKind kind, Serde<TKey> keys, Serde<TValue> values) =>
        !Logging && ChangelogConfig is not null
            ? throw new ArgumentException($"Store '{name}' has no changelog, so ChangelogConfig does not apply. Remove it.")
            : new(name, kind, keys, values)
            {
                Caching = Caching,
                Logging = Logging,
                HasGeneratedName = Name is null,
                ChangelogOverrides = ChangelogConfig?.ToDictionary(),
            };
}

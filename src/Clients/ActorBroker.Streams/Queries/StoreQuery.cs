namespace ActorBroker.Streams;

/// <summary>Selects entries of a store. All conditions that are set apply. Keys compare by their bytes.</summary>
public sealed record StoreQuery<TKey>
{
    /// <summary>Gets the only key to return.</summary>
    public TKey? Key { get => MaybeKey.Value; init => MaybeKey = new(value ?? throw new ArgumentNullException(nameof(Key))); }

    /// <summary>Gets the lowest key to return.</summary>
    public TKey? From { get => MaybeFrom.Value; init => MaybeFrom = new(value); }

    /// <summary>Gets the highest key to return.</summary>
    public TKey? To { get => MaybeTo.Value; init => MaybeTo = new(value); }

    /// <summary>Gets a key whose bytes all returned keys start with.</summary>
    public TKey? Prefix { get => MaybePrefix.Value; init => MaybePrefix = new(value); }

    /// <summary>
    /// Gets the inclusive start of a time range. It selects the windows that start in it, the sessions that overlap it,
    /// or the versions that were valid in it. Without a time range, a versioned store returns its latest versions.
    /// </summary>
    public DateTimeOffset? FromTime { get; init; }

    /// <summary>Gets the inclusive end of the time range.</summary>
    public DateTimeOffset? ToTime { get; init; }

    /// <summary>Gets whether the order is reversed.</summary>
    public bool Descending { get; init; }

    /// <summary>Gets whether a standby or restoring copy may respond when the active task is unavailable.</summary>
    public bool AllowStale { get; init; }

    /// <summary>Gets whether to look for <see cref="Key"/> in every partition, for topics not partitioned by murmur2.</summary>
    public bool AllPartitions { get; init; }

    internal Maybe<TKey> MaybeKey { get; init; }

    internal Maybe<TKey> MaybeFrom { get; init; }

    internal Maybe<TKey> MaybeTo { get; init; }

    internal Maybe<TKey> MaybePrefix { get; init; }
}

/// <summary>A result of an interactive query.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The committed value.</param>
/// <param name="TimestampMs">The value's timestamp in Unix milliseconds; for a session, its end.</param>
public sealed record QueryEntry<TKey, TValue>(TKey Key, TValue Value, long TimestampMs)
{
    /// <summary>Gets the start of the window, session or version; null in a key-value store.</summary>
    public long? StartMs { get; init; }

    /// <summary>Gets the end of the window or session, or the time at which the version was replaced; otherwise null.</summary>
    public long? EndMs { get; init; }

    /// <summary>Gets the partition of the store.</summary>
    public int Partition { get; init; }

    /// <summary>Gets whether the entry comes from a standby or restoring copy.</summary>
    public bool IsStale { get; init; }
}

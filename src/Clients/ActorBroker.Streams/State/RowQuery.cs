namespace ActorBroker.Streams;

/// <summary>A query of one partition of a store, in bytes. Instances send it to each other as JSON.</summary>
internal sealed record RowQuery
{
    public const int DefaultLimit = 1000;
    public const int MaxLimit = 10_000;

    public byte[]? Key { get; init; }

    public StoreKeyRange Keys { get; init; } = StoreKeyRange.All;

    /// <summary>Gets the direction, and the row keys that earlier pages have not covered.</summary>
    public StoreKeyRange Positions { get; init; } = StoreKeyRange.All;

    public long FromMs { get; init; } = long.MinValue;

    public long ToMs { get; init; } = long.MaxValue;

    public int Limit { get; init; } = DefaultLimit;

    public int? Partition { get; init; }

    public bool AllowStale { get; init; }
}

/// <summary>A result of a <see cref="RowQuery"/>.</summary>
/// <param name="Position">The row key, by which results are merged and paged.</param>
internal sealed record QueriedRow(byte[] Position, byte[] Key, byte[] Value, long TimestampMs)
{
    public long? StartMs { get; init; }

    public long? EndMs { get; init; }

    public int Partition { get; init; }

    public bool IsStale { get; init; }

    public static QueriedRow Of(TableRow row, byte[] key) =>
        new(row.Key, key, row.Value[StoreBytes.TimeSize..], StoreBytes.ReadTime(row.Value));
}

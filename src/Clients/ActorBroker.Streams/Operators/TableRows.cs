namespace ActorBroker.Streams;

/// <summary>The result of a lookup. The default is a missing row.</summary>
internal readonly record struct TimestampedRow<T>(Maybe<T> Value, long TimestampMs)
{
    public bool Exists => Value.HasValue;
}

/// <param name="asOfMs">The time of the version, which only versioned tables use; null for the latest.</param>
internal delegate TimestampedRow<TValue> RowLookup<in TKey, TValue>(TKey key, long? asOfMs = null);

/// <summary>Presents each kind of store as the rows of a table.</summary>
internal abstract class TableRows<TKey, TValue>
{
    public abstract TimestampedRow<TValue> Get(TKey key, long? asOfMs = null);

    public abstract VersionedPutResult Put(TKey key, Maybe<TValue> value, long timestampMs);
}

internal sealed class KeyValueRows<TKey, TValue>(IKeyValueStore<TKey, TValue> store) : TableRows<TKey, TValue>
{
    public override TimestampedRow<TValue> Get(TKey key, long? asOfMs = null) =>
        store.TryGet(key, out var value, out var timestampMs) ? new(new(value), timestampMs) : default;

    public override VersionedPutResult Put(TKey key, Maybe<TValue> value, long timestampMs)
    {
        if (value.HasValue)
        {
            store.Put(key, value.Value, timestampMs);
        }
        else
        {
            store.Delete(key);
        }

        return VersionedPutResult.Latest;
    }
}

internal sealed class VersionedRows<TKey, TValue>(IVersionedStore<TKey, TValue> store) : TableRows<TKey, TValue>
{
    public override TimestampedRow<TValue> Get(TKey key, long? asOfMs = null) =>
        (asOfMs is { } time ? store.TryGet(key, time, out var value, out var timestampMs) : store.TryGet(key, out value, out timestampMs))
            ? new(new(value), timestampMs)
            : default;

    public override VersionedPutResult Put(TKey key, Maybe<TValue> value, long timestampMs) =>
        value.HasValue ? store.Put(key, value.Value, timestampMs) : store.Delete(key, timestampMs);
}

internal sealed class WindowRows<TKey, TValue>(IWindowStore<TKey, TValue> store) : TableRows<Windowed<TKey>, TValue>
{
    public override TimestampedRow<TValue> Get(Windowed<TKey> key, long? asOfMs = null) =>
        store.TryGet(key.Key, key.StartMs, out var value, out var timestampMs) ? new(new(value), timestampMs) : default;

    public override VersionedPutResult Put(Windowed<TKey> key, Maybe<TValue> value, long timestampMs)
    {
        if (value.HasValue)
        {
            store.Put(key.Key, key.StartMs, value.Value, timestampMs);
        }
        else
        {
            store.Delete(key.Key, key.StartMs);
        }

        return VersionedPutResult.Latest;
    }
}

internal sealed class SessionRows<TKey, TValue>(ISessionStore<TKey, TValue> store) : TableRows<Windowed<TKey>, TValue>
{
    public override TimestampedRow<TValue> Get(Windowed<TKey> key, long? asOfMs = null) =>
        store.TryGet(key, out var value) ? new(new(value), key.EndMs) : default;

    public override VersionedPutResult Put(Windowed<TKey> key, Maybe<TValue> value, long timestampMs)
    {
        if (value.HasValue)
        {
            store.Put(key, value.Value);
        }
        else
        {
            store.Delete(key);
        }

        return VersionedPutResult.Latest;
    }
}

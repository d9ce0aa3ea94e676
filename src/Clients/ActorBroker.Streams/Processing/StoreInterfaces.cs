using System.Diagnostics.CodeAnalysis;
using ActorBroker.Records;

namespace ActorBroker.Streams;

/// <summary>An entry of a store.</summary>
/// <param name="Key">The key.</param>
/// <param name="Value">The value, which is never null.</param>
/// <param name="TimestampMs">The timestamp that was written with the value; for a session, its end.</param>
public readonly record struct StoreEntry<TKey, TValue>(TKey Key, TValue Value, long TimestampMs);

/// <summary>Reads a key-value store. Scans are in the order of the keys' bytes, and include both bounds.</summary>
public interface IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>Looks up a key.</summary>
    bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value) => TryGet(key, out value, out _);

    /// <summary>Looks up a key's value and timestamp.</summary>
    bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value, out long timestampMs);

    /// <summary>Returns all entries.</summary>
    IEnumerable<StoreEntry<TKey, TValue>> All(bool descending = false);

    /// <summary>Returns the entries from one key to another.</summary>
    IEnumerable<StoreEntry<TKey, TValue>> Range(TKey from, TKey to, bool descending = false);

    /// <summary>Returns the entries whose key starts with the bytes of <paramref name="prefix"/>.</summary>
    IEnumerable<StoreEntry<TKey, TValue>> Prefix(TKey prefix);
}

/// <summary>A task's key-value store. It can be changed during a scan.</summary>
public interface IKeyValueStore<TKey, TValue> : IReadOnlyKeyValueStore<TKey, TValue>
{
    /// <summary>Writes a value, or deletes the key if it is null. The default timestamp is the current record's.</summary>
    void Put(TKey key, TValue? value, long? timestampMs = null);

    /// <summary>Deletes a key.</summary>
    void Delete(TKey key);
}

/// <summary>A task's store of values by key and window start. Reads omit expired windows and include both bounds.</summary>
public interface IWindowStore<TKey, TValue>
{
    /// <summary>Looks up one window.</summary>
    bool TryGet(TKey key, long startMs, [MaybeNullWhen(false)] out TValue value, out long timestampMs);

    /// <summary>Returns a key's windows that start in a range, ordered by start and then by arrival.</summary>
    IEnumerable<StoreEntry<Windowed<TKey>, TValue>> Fetch(TKey key, long fromStartMs, long toStartMs, bool descending = false);

    /// <summary>Returns all windows that start in a range, ordered by start and then by key.</summary>
    IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FetchAll(long fromStartMs, long toStartMs);

    /// <summary>Writes a value, or deletes the window if it is null. The default timestamp is the current record's.</summary>
    void Put(TKey key, long startMs, TValue? value, long? timestampMs = null);

    /// <summary>Deletes a window. A store that retains duplicates only logs the tombstone.</summary>
    void Delete(TKey key, long startMs);
}

/// <summary>A task's store of values by key and session. Reads omit expired sessions and include both bounds.</summary>
public interface ISessionStore<TKey, TValue>
{
    /// <summary>Looks up one session.</summary>
    bool TryGet(Windowed<TKey> session, [MaybeNullWhen(false)] out TValue value);

    /// <summary>Returns a key's sessions that overlap a range, earliest first.</summary>
    IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FindSessions(TKey key, long earliestEndMs, long latestStartMs);

    /// <summary>Returns all sessions that end in a range, ordered by end, start and key.</summary>
    IEnumerable<StoreEntry<Windowed<TKey>, TValue>> FetchAll(long fromEndMs, long toEndMs);

    /// <summary>Writes a value, or deletes the session if it is null.</summary>
    void Put(Windowed<TKey> session, TValue? value);

    /// <summary>Deletes a session.</summary>
    void Delete(Windowed<TKey> session);
}

/// <summary>The outcome of a write to a versioned store.</summary>
public enum VersionedPutResult
{
    /// <summary>The write is the key's latest version.</summary>
    Latest,

    /// <summary>The write was stored, but the key has a later version or tombstone.</summary>
    Superseded,

    /// <summary>The write is older than the history retention, and was not stored.</summary>
    Rejected,
}

/// <summary>A task's store of each key's values over time.</summary>
public interface IVersionedStore<TKey, TValue>
{
    /// <summary>Looks up a key's latest version.</summary>
    bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value, out long timestampMs);

    /// <summary>Looks up the version that was valid at <paramref name="asOfMs"/>.</summary>
    bool TryGet(TKey key, long asOfMs, [MaybeNullWhen(false)] out TValue value, out long timestampMs);

    /// <summary>Writes a version, which is a tombstone if the value is null.</summary>
    VersionedPutResult Put(TKey key, TValue? value, long timestampMs);

    /// <summary>Writes a tombstone.</summary>
    VersionedPutResult Delete(TKey key, long timestampMs);
}

/// <summary>Receives an update that leaves the cache. The old value is the one before the first cached update.</summary>
internal delegate void CacheFlushListener<TKey, TValue>(
    TKey key, Maybe<TValue> newValue, Maybe<TValue> oldValue, long timestampMs, RecordHeader[]? headers);

/// <summary>A store that can hold back updates. Window and session stores have a <see cref="Windowed{TKey}"/> key.</summary>
internal interface ICachingStore<TKey, TValue>
{
    /// <summary>Returns false if the cache is off, in which case the caller forwards its updates itself.</summary>
    bool TrySetFlushListener(CacheFlushListener<TKey, TValue> listener, bool sendOldValues);
}

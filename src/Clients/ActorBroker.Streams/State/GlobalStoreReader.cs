using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Streams;

/// <summary>Reads a global table's committed rows while another thread updates the table.</summary>
internal sealed class GlobalStoreReader<TKey, TValue>(string name, IKeyValueStore<TKey, TValue> committed, Lock gate)
    : IKeyValueStore<TKey, TValue>
{
    public bool TryGet(TKey key, [MaybeNullWhen(false)] out TValue value, out long timestampMs)
    {
        lock (gate)
        {
            return committed.TryGet(key, out value, out timestampMs);
        }
    }

    public IEnumerable<StoreEntry<TKey, TValue>> All(bool descending = false) => Scan(() => committed.All(descending));

    public IEnumerable<StoreEntry<TKey, TValue>> Range(TKey from, TKey to, bool descending = false) =>
        Scan(() => committed.Range(from, to, descending));

    public IEnumerable<StoreEntry<TKey, TValue>> Prefix(TKey prefix) => Scan(() => committed.Prefix(prefix));

    public void Put(TKey key, TValue? value, long? timestampMs = null) => throw ReadOnly();

    public void Delete(TKey key) => throw ReadOnly();

    private NotSupportedException ReadOnly() => new($"The global store '{name}' is read-only. Write to its topic instead.");

    private IEnumerable<StoreEntry<TKey, TValue>> Scan(Func<IEnumerable<StoreEntry<TKey, TValue>>> start)
    {
        using var entries = Locked(start).GetEnumerator();
        var moveNext = entries.MoveNext;
        while (Locked(moveNext))
        {
            yield return entries.Current;
        }
    }

    private T Locked<T>(Func<T> read)
    {
        lock (gate)
        {
            return read();
        }
    }
}

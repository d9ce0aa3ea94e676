using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace ActorBroker.Metadata;

/// <summary>An immutable map that loads as fast as a dictionary. Later changes are stored in a tree above the loaded entries.</summary>
internal sealed class LayeredMap<TKey, TValue>
    where TKey : notnull
{
    private readonly Dictionary<TKey, TValue> loaded;
    private readonly ImmutableDictionary<TKey, (TValue Value, bool IsRemoved)> changes;

    /// <param name="loaded">The entries. The caller must not change them afterwards.</param>
    public LayeredMap(Dictionary<TKey, TValue> loaded)
        : this(loaded, [], loaded.Count)
    {
    }

    private LayeredMap(Dictionary<TKey, TValue> loaded, ImmutableDictionary<TKey, (TValue Value, bool IsRemoved)> changes, int count)
    {
        this.loaded = loaded;
        this.changes = changes;
        Count = count;
    }

    public static LayeredMap<TKey, TValue> Empty { get; } = new([]);

    public int Count { get; }

    public IEnumerable<KeyValuePair<TKey, TValue>> Entries => changes.IsEmpty ? loaded : Merge();

    public bool ContainsKey(TKey key) => TryGetValue(key, out _);

    public TValue GetValueOrDefault(TKey key, TValue fallback) => TryGetValue(key, out var value) ? value : fallback;

    public bool TryGetValue(TKey key, [MaybeNullWhen(false)] out TValue value)
    {
        if (changes.IsEmpty || !changes.TryGetValue(key, out var change))
        {
            return loaded.TryGetValue(key, out value);
        }

        value = change.Value;
        return !change.IsRemoved;
    }

    public LayeredMap<TKey, TValue> SetItem(TKey key, TValue value) =>
        new(loaded, changes.SetItem(key, (value, false)), ContainsKey(key) ? Count : Count + 1);

    public LayeredMap<TKey, TValue> Remove(TKey key)
    {
        if (!ContainsKey(key))
        {
            return this;
        }

        var rest = new LayeredMap<TKey, TValue>(
            loaded, loaded.ContainsKey(key) ? changes.SetItem(key, (default!, true)) : changes.Remove(key), Count - 1);

        // A removed entry stays in memory for as long as the loaded ones do.
        return rest.Count * 2 < loaded.Count ? new(new(rest.Entries)) : rest;
    }

    private IEnumerable<KeyValuePair<TKey, TValue>> Merge()
    {
        foreach (var entry in loaded)
        {
            if (!changes.ContainsKey(entry.Key))
            {
                yield return entry;
            }
        }

        foreach (var (key, (value, isRemoved)) in changes)
        {
            if (!isRemoved)
            {
                yield return new(key, value);
            }
        }
    }
}

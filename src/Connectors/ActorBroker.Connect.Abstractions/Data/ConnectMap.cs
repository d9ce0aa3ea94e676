using System.Collections;

namespace ActorBroker.Connect;

/// <summary>
/// A map in insertion order: <c>new ConnectMap { ["id"] = 1L }</c>. Keys are any Connect values, including null, and
/// are compared by content. Order does not affect equality.
/// </summary>
public sealed class ConnectMap(int capacity = 4) : IReadOnlyCollection<KeyValuePair<object?, object?>>
{
    // Most maps are small JSON objects, for which a scan is cheaper than a hash table.
    private const int MaxScanned = 16;
    private static readonly object NullKey = new();

    private KeyValuePair<object?, object?>[] entries = new KeyValuePair<object?, object?>[capacity];
    private Dictionary<object, int>? indexes;

    /// <summary>Gets the number of entries.</summary>
    public int Count { get; private set; }

    /// <summary>Gets the entries in order.</summary>
    public ReadOnlySpan<KeyValuePair<object?, object?>> Entries => entries.AsSpan(0, Count);

    /// <summary>Gets or sets the value of a key. A missing key reads as null.</summary>
    public object? this[object? key]
    {
        get => TryGetValue(key, out var value) ? value : null;
        set
        {
            var index = IndexOf(key);
            if (index < 0)
            {
                if (Count == entries.Length)
                {
                    Array.Resize(ref entries, Math.Max(4, Count * 2));
                }

                index = Count++;
                indexes?.Add(key ?? NullKey, index);
            }

            entries[index] = new(key, value);
        }
    }

    /// <summary>Returns whether the map has a key, and its value.</summary>
    public bool TryGetValue(object? key, out object? value)
    {
        var index = IndexOf(key);
        value = index < 0 ? null : entries[index].Value;
        return index >= 0;
    }

    /// <summary>Returns a shallow copy.</summary>
    public ConnectMap Copy()
    {
        var copy = new ConnectMap(Count + 2) { Count = Count };
        Entries.CopyTo(copy.entries);
        return copy;
    }

    public IEnumerator<KeyValuePair<object?, object?>> GetEnumerator() => entries.Take(Count).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override bool Equals(object? obj) => obj is ConnectMap other && Count == other.Count
        && this.All(entry => other.TryGetValue(entry.Key, out var value) && ConnectValueComparer.Instance.Equals(entry.Value, value));

    public override int GetHashCode() =>
        this.Aggregate(0, (hash, entry) => hash ^ ConnectValueComparer.Instance.GetHashCode(new[] { entry.Key, entry.Value }));

    /// <summary>Extends an empty map to its capacity, and returns the entries. The caller must give them distinct keys.</summary>
    internal Span<KeyValuePair<object?, object?>> Fill() => entries.AsSpan(0, Count = entries.Length);

    /// <summary>Reorders the entries by one rank each.</summary>
    internal void Sort(Span<long> ranks)
    {
        ranks.Sort(entries.AsSpan(0, Count));
        indexes = null;
    }

    private int IndexOf(object? key)
    {
        if (Count > MaxScanned)
        {
            indexes ??= Enumerable.Range(0, Count).ToDictionary<int, object>(i => entries[i].Key ?? NullKey, ConnectValueComparer.Instance);
            return indexes.GetValueOrDefault(key ?? NullKey, -1);
        }

        var text = key as string;
        for (var i = 0; i < Count; i++)
        {
            if (text is null ? ConnectValueComparer.Instance.Equals(key, entries[i].Key) : text == entries[i].Key as string)
            {
                return i;
            }
        }

        return -1;
    }
}

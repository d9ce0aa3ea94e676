using System.Text.Json.Serialization.Metadata;
using ActorBroker.Mqtt.Core;

namespace ActorBroker.Mqtt.State;

/// <summary>Stores the start of a session's long list in pages, so that a change rewrites only its page.</summary>
/// <remarks>The session's record has the numbers of the pages and the remaining items. A change is cheap if it keeps the order.</remarks>
/// <param name="name">The start of the pages' keys.</param>
/// <param name="isSame">Returns whether two items are versions of the same thing.</param>
/// <param name="isEqual">Returns whether two such versions have the same stored form.</param>
internal sealed class PagedList<T>(string name, JsonTypeInfo<T[]> type, Func<T, T, bool> isSame, Func<T, T, bool> isEqual)
{
    private const int PageItems = 16;

    /// <summary>Gets whether the next change often replaces all items. They then get a page only after they have survived one.</summary>
    public bool IsShortLived { get; init; }

    /// <summary>Returns the whole list. The pages stay null for a list that has none.</summary>
    public T[]? Load(EngineContext context, Dictionary<string, byte[]> stored, string clientId, int[]? numbers, T[]? rest, ref Pages? pages)
    {
        if (numbers is null)
        {
            return rest;
        }

        pages = new();
        foreach (var number in numbers)
        {
            var key = KeyOf(clientId, number);
            var items = StateChanges.Decode(
                context, context.Options.SessionTopic, key, stored.GetValueOrDefault(key, []), type,
                static page => Array.TrueForAll(page, static item => item is not null));
            pages.Stored[number] = items ?? [];
        }

        return [.. pages.Stored.Values.SelectMany(static items => items), .. rest ?? []];
    }

    /// <summary>Writes the pages that have changed, and returns what the session's record must have.</summary>
    public (int[]? Numbers, T[]? Remainder) Save(StateChanges changes, string clientId, T[]? items, ref Pages? pages)
    {
        if (pages is null && !(items?.Length > PageItems))
        {
            return (null, items);
        }

        pages ??= new();
        items ??= [];
        var stored = pages.Stored;
        var next = Rewrite(changes, clientId, items, stored);
        for (var number = 0; items.Length - next > PageItems && IsLasting(items[next], pages.Remainder); number++)
        {
            if (!stored.ContainsKey(number))
            {
                stored[number] = items[next..(next + PageItems)];
                changes.Put(KeyOf(clientId, number), stored[number], type);
                next += PageItems;
            }
        }

        var rest = pages.Remainder = next == 0 ? items : items[next..];
        pages = items is [] ? null : pages;
        return (stored.Count == 0 ? null : [.. stored.Keys], rest is [] ? null : rest);
    }

    private bool IsLasting(T item, T[] previous) => !IsShortLived || Array.Exists(previous, earlier => isSame(earlier, item));

    /// <summary>Updates the existing pages, and returns the number of items that they hold.</summary>
    private int Rewrite(StateChanges changes, string clientId, T[] items, OrderedDictionary<int, T[]> stored)
    {
        var next = 0;
        foreach (var (number, page) in stored.ToList())
        {
            var first = next;
            var hasChanged = false;
            foreach (var item in page)
            {
                var remains = next < items.Length && isSame(item, items[next]);
                hasChanged |= !remains || !isEqual(item, items[next]);
                next += remains ? 1 : 0;
            }

            if (next == first)
            {
                stored.Remove(number);
                changes.Delete(KeyOf(clientId, number));
            }
            else if (hasChanged)
            {
                stored[number] = items[first..next];
                changes.Put(KeyOf(clientId, number), stored[number], type);
            }
        }

        return next;
    }

    private string KeyOf(string clientId, int number) => $"{name}/{number}/{clientId}";

    /// <summary>One session's list as it was last stored.</summary>
    internal sealed class Pages
    {
        public OrderedDictionary<int, T[]> Stored { get; } = [];

        public T[] Remainder { get; set; } = [];
    }
}

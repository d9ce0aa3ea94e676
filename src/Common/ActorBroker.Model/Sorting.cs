namespace ActorBroker.Model;

/// <summary>Shortcuts for <c>Array.Sort</c>, retained for compatibility. Use LINQ in new code.</summary>
public static class Sorting
{
    /// <summary>The items in order. Those that compare as equal may change places.</summary>
    public static T[] Sorted<T>(this IEnumerable<T> items, Comparison<T> comparison)
    {
        var sorted = items.ToArray();
        Array.Sort(sorted, comparison);
        return sorted;
    }

    /// <summary>The items in the order of a text that belongs to each, by its characters' codes.</summary>
    public static T[] SortedBy<T>(this IEnumerable<T> items, Func<T, string> text) => items.Sorted((one, other) => string.CompareOrdinal(text(one), text(other)));
}

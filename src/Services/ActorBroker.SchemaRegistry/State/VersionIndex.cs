using System.Collections.Immutable;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.State;

/// <summary>Range queries on sorted sets of versions. Every order ends with the subject and the version number.</summary>
internal static class VersionIndex
{
    /// <summary>A search key. Its version number sorts before every stored one.</summary>
    private static readonly StoredVersion Probe = new(new("", ""), 0, 0, new(SchemaFormat.Avro, "", [], null, null), Guid.Empty);

    public static ImmutableSortedSet<StoredVersion> OrderedBy(Comparison<StoredVersion> first) => ImmutableSortedSet.Create<StoredVersion>(
        Comparer<StoredVersion>.Create((a, b) => first(a, b) is not 0 and var order ? order : Compare(a, b.Subject, b.Version)));

    /// <summary>Compares a version with a key. A null part matches everything.</summary>
    public static int Compare(StoredVersion version, string? subject, int? number) => subject is null ? 0
        : string.CompareOrdinal(version.Subject, subject) is not 0 and var order ? order
        : number is null ? 0 : version.Version.CompareTo(number.Value);

    /// <inheritdoc cref="Compare(StoredVersion, string?, int?)"/>
    public static int Compare(StoredVersion version, int id, string? context, string? subject) => version.Id != id
        ? version.Id.CompareTo(id)
        : context is not null && string.CompareOrdinal(version.Name.Context, context) is not 0 and var order ? order
        : Compare(version, subject, null);

    /// <summary>Returns the versions for which the comparison is zero. It must agree with the set's order.</summary>
    public static IEnumerable<StoredVersion> Range(this ImmutableSortedSet<StoredVersion> set, Func<StoredVersion, int> compare) =>
        Range(set.Count, index => set[index], compare);

    public static IEnumerable<StoredVersion> Range(this ImmutableSortedSet<StoredVersion>.Builder set, Func<StoredVersion, int> compare) =>
        Range(set.Count, index => set[index], compare);

    /// <summary>Searches a set in id order. It descends the tree once, while a general range descends it for each comparison.</summary>
    public static IEnumerable<StoredVersion> RangeOfId(this ImmutableSortedSet<StoredVersion> set, int id, string? context, string? subject)
    {
        var index = ~set.IndexOf(Probe with { Id = id, Name = new(context ?? "", ""), Subject = subject ?? "" });
        while (index < set.Count && set[index++] is var version && Compare(version, id, context, subject) == 0)
        {
            yield return version;
        }
    }

    private static IEnumerable<StoredVersion> Range(int count, Func<int, StoredVersion> at, Func<StoredVersion, int> compare)
    {
        var (low, high) = (0, count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = compare(at(middle)) < 0 ? (middle + 1, high) : (low, middle);
        }

        while (low < count && at(low++) is var version && compare(version) == 0)
        {
            yield return version;
        }
    }
}

using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>The order in which an index returns a table's rows, so that the server need not sort them.</summary>
internal sealed record KeyOrder(string Index, bool[] IsDescending)
{
    private const int NameColumn = 2, PartColumn = 4, DirectionColumn = 5, PrefixColumn = 7, TypeColumn = 10, VisibilityColumn = 13;

    /// <summary>Returns null if no index has the key's order, as with a prefix or a hash.</summary>
    public static async Task<KeyOrder?> FindAsync(MySqlSession session, MySqlTable table, IReadOnlyList<string> key)
    {
        var parts = key.Count == 0 ? [] : await session.QueryAsync($"SHOW INDEX FROM {table.Name.Quoted}");
        var index = parts.GroupBy(static part => part[NameColumn]!).FirstOrDefault(candidate => candidate.All(IsOrdered)
            && candidate.Select(static part => part[PartColumn]).SequenceEqual(key, StringComparer.OrdinalIgnoreCase));
        return index is null ? null : new(index.Key, [.. index.Select(static part => part[DirectionColumn] == "D")]);
    }

    // MariaDB's last column is Ignored. MySQL has Visible in its place, and another after it.
    private static bool IsOrdered(string?[] part) => part[PrefixColumn] is null && part[TypeColumn] != "HASH"
        && part.ElementAtOrDefault(VisibilityColumn) != (part.Length == VisibilityColumn + 1 ? "YES" : "NO");
}

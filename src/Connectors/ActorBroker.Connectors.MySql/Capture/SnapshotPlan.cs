using System.IO.Hashing;
using System.Text;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>How far a snapshot is.</summary>
/// <param name="Tables">A hash of the names of the planned tables. The other members are void if it has changed.</param>
/// <param name="Table">The number of finished tables.</param>
/// <param name="LastKey">The last delivered key of the next table.</param>
/// <param name="Next">The name and the key columns of the next table.</param>
internal sealed record TableScanCursor(string Tables, int Table, string[]? LastKey, string? Next)
{
    /// <summary>Gets the cursor before the first record, which matches no plan.</summary>
    public static TableScanCursor Start { get; } = new("", 0, null, null);
}

/// <summary>
/// The tables of a snapshot, in an order that DDL during an interruption does not change: first those at the snapshot's position,
/// and then newer ones, which may have been renamed.
/// </summary>
internal sealed class SnapshotPlan
{
    private readonly string hash;
    private readonly int planned;

    /// <param name="atPosition">The definitions at the snapshot's position.</param>
    /// <param name="current">The definitions with which the tables can be read now.</param>
    public SnapshotPlan(MySqlCdcSettings settings, MySqlCatalog atPosition, MySqlCatalog current)
    {
        var names = Choose(settings, atPosition).Select(static table => table.Name).ToList();
        (hash, planned) = (Convert.ToHexString(XxHash64.Hash(Encoding.UTF8.GetBytes(string.Join('\0', names)))), names.Count);
        Tables = [.. names.Select(current.Find), .. Choose(settings, current).ExceptBy(names, static table => table.Name)];
    }

    /// <summary>Gets the current definitions, with null for a table that no longer exists.</summary>
    public List<MySqlTable?> Tables { get; }

    public TableScanCursor StartOf(int table) => new(hash, table, null,
        Tables.ElementAtOrDefault(table) is { } next ? $"{next.Name}({string.Join(',', next.Key)})" : null);

    /// <summary>Returns where to continue. A table is read again if its key has changed.</summary>
    public TableScanCursor Resume(TableScanCursor? stored) => stored?.Tables != hash ? StartOf(0)
        : stored.Next == StartOf(stored.Table).Next ? stored
        : StartOf(Math.Min(stored.Table, planned));

    private static IEnumerable<MySqlTable> Choose(MySqlCdcSettings settings, MySqlCatalog catalog) =>
        settings.Options.SnapshotMode is "never" or "no_data" or "schema_only" ? [] : catalog.Tables
            .Where(table => settings.Includes(table.Name)
                && (settings.SnapshotTables.IsEmpty || settings.SnapshotTables.Matches(table.Name.ToString())))
            .OrderBy(table => settings.TableOrder.IndexOf(table.Name.ToString()))
            .ThenBy(static table => table.Name.ToString(), StringComparer.Ordinal);
}

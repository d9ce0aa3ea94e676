using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.History;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>
/// Compares a definition that was derived from DDL with the server's, before rows are read with it. The server's replaces it if no
/// later DDL explains the difference.
/// </summary>
internal sealed class DefinitionReconciler(CaptureScope scope, CaptureIo io)
{
    private const int MaxCachedTables = 4096;

    private readonly Dictionary<MySqlTableName, Shown> cache = [];
    private readonly DdlLookahead lookahead = new(scope, io);
    private readonly LabelReader labels = new(scope, io);

    /// <summary>Returns the server's definition, which is null if the table is gone, or cannot be shown or parsed.</summary>
    public static async Task<(MySqlTable? Table, string Ddl)> ShowAsync(MySqlSession session, MySqlServerInfo server, MySqlTableName name)
    {
        try
        {
            var ddl = (await session.QueryAsync($"SHOW CREATE TABLE {name.Quoted}"))[0][1]!;
            var catalog = server.CreateCatalog();
            var context = new DdlSession(name.Database, server.IsMariaDb);
            catalog.ApplyOrForget(DdlParser.Parse(ddl, context), context, out _);
            return (catalog.Find(name), ddl);
        }
        catch (MySqlServerException error) when (!error.IsTransient)
        {
            return (null, "");
        }
    }

    /// <summary>Reads the unique and foreign keys that a history of Debezium or of an older release does not have.</summary>
    public async Task CompleteHistoryAsync(BinlogPosition position)
    {
        var incomplete = scope.History.Catalog.Tables.Where(static table => table.UniqueKeys is null).Select(static table => table.Name);
        foreach (var name in incomplete.Where(name => scope.Settings.IncludesDatabase(name.Database)).ToList())
        {
            await ReconcileAsync(name, null, position);
        }
    }

    /// <param name="map">The table map of the rows, if there are any.</param>
    /// <param name="position">The end of their transaction.</param>
    public async Task ReconcileAsync(MySqlTableName name, TableMap? map, BinlogPosition position)
    {
        var (actual, ddl, _, end) = await FindAsync(name, position);
        var known = scope.History.Catalog.Find(name);
        var table = known;
        if (actual is not null)
        {
            var merged = known is null ? actual : TableComparison.Merge(known, actual);
            var hasSameColumns = known?.Columns.SequenceEqual(merged.Columns) == true;
            var differs = !hasSameColumns || !TableComparison.HaveSameKeys(known!, merged);
            if (differs && (map is null ? hasSameColumns : Fits(merged, map)) && !await lookahead.HasDdlAsync(name, position, end))
            {
                table = merged;
                if (scope.Settings.Includes(name) && !(hasSameColumns && known!.Key.SequenceEqual(merged.Key)))
                {
                    scope.Settings.Gaps.Add(
                        $"{name}", "Its definition in the schema history differed from the server's, so earlier records may be wrong.");
                }
            }
        }

        table = table is null || map is null ? table : await labels.CompleteAsync(table, actual, map);
        if (!ReferenceEquals(table, known))
        {
            Store(table!, ddl);
        }
    }

    private async Task<Shown> FindAsync(MySqlTableName name, BinlogPosition position)
    {
        if (cache.TryGetValue(name, out var cached) && cached.From.CompareByFile(position) >= 0)
        {
            return cached;
        }

        if (cache.Count == MaxCachedTables)
        {
            cache.Clear();
        }

        var session = await io.SharedAsync();
        var from = await scope.Server.ReadPositionAsync(session);
        var (table, ddl) = await ShowAsync(session, scope.Server, name);
        return cache[name] = new(table, ddl, from, await scope.Server.ReadPositionAsync(session));
    }

    private bool Fits(MySqlTable table, TableMap map)
    {
        try
        {
            _ = new RowImageReader(scope.ConverterOf(table), map, scope.Server.IsMariaDb);
            return true;
        }
        catch (Exception error) when (error is InvalidDataException or BinlogException)
        {
            return false;
        }
    }

    private void Store(MySqlTable table, string ddl)
    {
        var change = new MySqlTableChange("ALTER", table.Name, table);
        var place = scope.Offset.StorePlace();
        place["event"] = 1;
        scope.History.Catalog.Apply(change);

        // The history applies each text once per position, and equal tables in two databases have the same text.
        scope.History.Add(place, scope.Offset.Place, table.Name.Database, $"{ddl} -- {table.Name}, as the server has it", [change]);
        scope.Corrections++;
    }

    /// <summary>A definition that the server had at some point between two positions.</summary>
    private sealed record Shown(MySqlTable? Table, string Ddl, BinlogPosition From, BinlogPosition To);
}

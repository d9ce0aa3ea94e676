using System.Security.Cryptography;
using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Reads the tables, or what an interrupted snapshot left of them, as they were at one LSN.</summary>
/// <param name="session">Has an open transaction that sees exactly the commits before <paramref name="lsn"/>.</param>
internal sealed class InitialSnapshot(CaptureState state, PgSession session, long lsn)
{
    private const int RowsPerProgressMessage = 1_000_000;

    private readonly CdcSettings settings = state.Settings;
    private readonly List<(CapturedTable Table, string[] Order)> tables = [];
    private SnapshotCursor start = SnapshotCursor.Unknown;

    public long Lsn => lsn;

    /// <summary>Gets the tables of which certainly no row was delivered. Their earlier changes need not be streamed.</summary>
    public HashSet<uint> UntouchedTables => !start.IsExact ? [] :
    [
        .. tables.Skip(start.Table + (start.LastKey is null ? 0 : 1)).Select(static entry => entry.Table)
            .Where(table => !settings.Options.SelectOverrides.ContainsKey(table.Name.Id))
            .Select(static table => table.Name.Oid),
    ];

    /// <summary>Chooses the tables and sets the offset's cursor.</summary>
    public async Task PlanAsync()
    {
        await session.ExecuteAsync($"SET LOCAL lock_timeout = {Math.Max(1, settings.Options.LockTimeoutMs)}");
        var catalog = await PgCatalog.LoadAsync(session, settings);
        var names = (await PgCatalog.ListAsync(session))
            .Where(name => settings.Includes(name.Schema, name.Name) && name.Id != settings.Options.SignalTable)
            .Where(name => settings.SnapshotTables.IsEmpty || settings.SnapshotTables.Matches(name.Id))
            .OrderBy(name => settings.TableOrder.IndexOf(name.Id)).ThenBy(static name => name.Id, StringComparer.Ordinal);

        // A key is not unique across the children of a table.
        var parents = await PgCatalog.ListAsync(session, "relkind = 'r' AND relhassubclass");
        foreach (var name in names)
        {
            if (settings.Options.LockingMode == "shared")
            {
                await LockAsync(name);
            }

            await RequireSelectAsync(name);
            var table = await catalog.DescribeAsync(name);
            var isOrdered = state.IsExactlyOnce && table.CanPageBy(table.UniqueKey) && !parents.Contains(name)
                && !settings.Options.SelectOverrides.ContainsKey(name.Id);
            tables.Add((new(settings, catalog.Mapper, table), isOrdered ? table.UniqueKey : []));
        }

        var plan = Digest();
        var previous = state.Offset.Snapshot;
        state.Offset.Snapshot = start = previous?.Plan == plan ? previous : new(plan, 0, null, previous is null && state.IsExactlyOnce);
    }

    public async IAsyncEnumerable<SourceBatch> ReadAsync()
    {
        var (records, offset) = (state.Records, state.Offset);
        (offset.Commit, offset.Partial, offset.TimeMicros) = (lsn, null, records.NowMicros);
        state.MarkStart();
        var transaction = new CapturedTransaction((await session.VisibilityAsync()).NextTransactionId, offset.TimeMicros, null);
        var sources = new Dictionary<(int, string), ConnectStruct>();

        // Each row is held until the next one is read, because its marker specifies whether it is the last.
        (int Table, ScannedRow Row, bool IsFirst)? held = null;
        for (var index = start.Table; index < tables.Count; index++)
        {
            var resumeAfter = index == start.Table ? start.LastKey : null;
            var isFirst = resumeAfter is null or [];
            await foreach (var row in ScanAsync(index, resumeAfter))
            {
                if (held is { } previous)
                {
                    var endsTable = previous.Table != index;
                    Add(Marker(previous.IsFirst, previous.Table == 0, endsTable));
                    if (endsTable || records.IsFull)
                    {
                        offset.Snapshot = start with { Table = index, LastKey = endsTable ? null : previous.Row.Key };
                        yield return state.TakeBatch(isMidTable: offset.Snapshot.LastKey is []);
                    }
                }

                (held, isFirst) = ((index, row, isFirst), false);
            }
        }

        Add("last");
        await session.ExecuteAsync("COMMIT");
        offset.Snapshot = null;
        yield return state.TakeBatch();

        void Add(string marker)
        {
            if (held is var (index, row, _))
            {
                if (!sources.TryGetValue((index, marker), out var source))
                {
                    sources[(index, marker)] = source = records.Source(transaction, tables[index].Table, lsn, marker);
                }

                records.AddSnapshotRow(tables[index].Table, row.Cells, source);
                records.Bytes += row.Bytes;
            }
        }
    }

    private static string Marker(bool startsTable, bool isFirstTable, bool endsTable) => (startsTable, isFirstTable, endsTable) switch
    {
        (true, true, _) => "first",
        (_, _, true) => "last_in_data_collection",
        (true, _, _) => "first_in_data_collection",
        _ => "true",
    };

    private async IAsyncEnumerable<ScannedRow> ScanAsync(int index, string[]? after)
    {
        var (table, order) = tables[index];
        await session.ExecuteAsync("SAVEPOINT unlocked");
        await LockAsync(table.Name);
        await PgCatalog.WarnAboutRowSecurityAsync(session, settings, table.Name);
        var query = settings.Options.SelectOverrides.GetValueOrDefault(table.Name.Id);
        var scan = new TableScan(session, table, order) { After = after, Query = query };
        long rows = 0;
        await foreach (var row in scan.ReadAsync(settings.Options.FetchSize))
        {
            yield return row;
            if (++rows % RowsPerProgressMessage == 0)
            {
                settings.Logger.SnapshotProgress(table.Name.Id, index + 1, tables.Count, rows);
            }
        }

        // This releases the table's lock. DDL that waited for it would block the table's reads and writes.
        await session.ExecuteAsync("ROLLBACK TO unlocked; RELEASE unlocked");
        settings.Logger.SnapshotProgress(table.Name.Id, index + 1, tables.Count, rows);
    }

    // Failing before the first row lets the task retry until the privilege is granted, without repeating the earlier tables.
    private async Task RequireSelectAsync(PgTableName table)
    {
        const string MayRead = """
            SELECT has_schema_privilege(relnamespace, 'USAGE') AND has_any_column_privilege(oid, 'SELECT') FROM pg_class WHERE oid = $1::oid
            """;
        if (await session.ScalarAsync<bool?>(MayRead, table.Oid) == false)
        {
            throw new UnauthorizedAccessException(
                $"Failed to snapshot table {table.Id}: permission denied. Grant SELECT on it, or add it to table.exclude.list.");
        }
    }

    // A table that was rewritten after the snapshot's LSN would appear empty. Unlike pg_class, the functions see the present.
    private async Task LockAsync(PgTableName table)
    {
        const string WasRewritten = """
            SELECT to_regclass($2) <> $1::oid OR bool_or(relfilenode <> pg_relation_filenode(oid)) FROM pg_class
            WHERE oid = ANY (ARRAY(SELECT relid::oid FROM pg_partition_tree($1::oid)) || $1::oid)
            """;
        await session.ExecuteAsync($"SELECT FROM {table.Quoted} LIMIT 0");
        if (await session.ScalarAsync<bool>(WasRewritten, table.Oid, table.Quoted))
        {
            throw new RetriableConnectException(
                $"Table {table.Id} was rewritten during the snapshot. If this recurs, set snapshot.locking.mode=shared.");
        }
    }

    private string Digest()
    {
        var keys = tables.Select(static entry => $"{entry.Table.Name.Oid} " + string.Join(',', entry.Order.Select(name =>
            $"{name} {entry.Table.Definition.Columns[entry.Table.Definition.IndexOf(name)].Type.Name}")));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{state.IsExactlyOnce} {string.Join(';', keys)}")), 0, 8);
    }
}

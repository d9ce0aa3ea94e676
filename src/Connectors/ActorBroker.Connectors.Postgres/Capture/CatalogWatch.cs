using System.IO.Compression;
using System.Text.Json;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>
/// Finds swaps, drops, partition changes and rewrites, none of which logical decoding reports, by comparing the catalog with its last
/// state. The offset has that state, so that changes are also found after a stop.
/// </summary>
internal sealed class CatalogWatch(CdcSettings settings, SourceTaskContext task)
{
    private const int MaxStoredBytes = 8 << 10;
    private const int MaxInflatedBytes = 1 << 20;
    private const int MaxNamedTables = 10;

    // The query takes no lock on a table. Integer types count as one, because a change between them keeps the values.
    private const string Query = """
        WITH RECURSIVE tree (root, member) AS (
            SELECT oid, oid FROM pg_class WHERE relkind = 'p'
            UNION ALL SELECT root, inhrelid FROM tree JOIN pg_inherits ON inhparent = member),
        listed AS (SELECT prrelid FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE pubname = $1)
        SELECT nspname::text, relname::text, c.oid, relfilenode, relnatts::int, coalesce(filled, 0)::int, coalesce(types, 0),
            CASE WHEN relkind = 'p' THEN ARRAY(SELECT member || ':' || leaf.relfilenode
                FROM tree JOIN pg_class leaf ON leaf.oid = member WHERE root = c.oid AND leaf.relkind = 'r' ORDER BY 1) END,
            relpersistence = 'p' AND (c.oid IN (TABLE listed) OR nspname = ANY ($2::name[])
                OR c.oid IN (SELECT member FROM tree WHERE root IN (TABLE listed))
                OR c.oid IN (SELECT root FROM tree WHERE member IN (TABLE listed))
                OR EXISTS (SELECT FROM pg_publication WHERE pubname = $1 AND puballtables)),
            live::int, 65535 & hashtext(concat(names, (SELECT conkey FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p'))),
            computed, EXISTS (SELECT FROM pg_constraint WHERE conrelid = c.oid AND contype = 'p' AND condeferrable)
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace, LATERAL (
            SELECT max(attnum) FILTER (WHERE atthasmissing) AS filled, 65535 & hashtext(string_agg(
                CASE WHEN atttypid IN (20, 21, 23) THEN '' ELSE atttypid || ':' || atttypmod END, ',' ORDER BY attnum)) AS types,
                count(*) AS live, array_agg(attname ORDER BY attnum) AS names,
                array_agg(attname::text) FILTER (WHERE attgenerated <> '') AS computed
            FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped) a
        WHERE relkind IN ('r', 'p') AND nspname !~ '^pg_' AND nspname <> 'information_schema' AND relname <> 'spatial_ref_sys'
        ORDER BY c.oid
        """;

    private const string SchemasQuery = """
        SELECT array_agg(nspname)::text FROM pg_publication_namespace
        JOIN pg_namespace n ON n.oid = pnnspid JOIN pg_publication p ON p.oid = pnpubid WHERE pubname = $1
        """;

    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(2);

    private Dictionary<string, TableState>? known;
    private HashSet<uint> existing = [];
    private long checkedAt;
    private TimeSpan interval;

    public bool IsDue => settings.Context.Time.GetElapsedTime(checkedAt) >= interval;

    /// <summary>Returns whether the offset has changed.</summary>
    public async Task<bool> CheckAsync(PgSession session, CaptureOffset offset)
    {
        var publication = settings.Options.PublicationName;
        var schemas = offset.History?.Version >= 15 ? await session.ScalarAsync<string>(SchemasQuery, publication) : null;
        var all = await session.QueryAsync(Query, Read, publication, schemas ?? "{}");
        var captured = all.FindAll(table => settings.Includes(table.Name.Schema, table.Name.Name));
        var current = captured.DistinctBy(static one => one.Name.Id).ToDictionary(static one => one.Name.Id, static one => one.State);
        if ((known ?? Decode(offset.Tables)) is { } previous)
        {
            Compare(previous, current);
        }

        known = current;
        existing = [.. all.Select(static table => table.Name.Oid)];
        captured.RemoveAll(table => settings.Gaps.Ignores(table.Name.Id));
        Report(
            $"publication {publication}",
            captured.Where(static table => !table.State.IsPublished).Select(static table => table.Name.Id),
            "The changes are not published. Add each table with ALTER PUBLICATION, make it LOGGED, or exclude it.");
        Report(
            "generated columns",
            captured.SelectMany(static table => table.Generated.Select(table.Name.NamesOf))
                .Where(names => settings.IncludesColumn(names)).Select(static names => names[0]),
            "Changes lack their values, so copies become stale. Add them to column.exclude.list.");
        Report(
            "deferrable primary keys",
            captured.Where(static table => table.IsDeferrable).Select(static table => table.Name.Id),
            $"An update that shifts keys can remove rows from copies. If there is none, set {CaptureOptions.IgnoredGapsSetting}.");
        var stored = offset.Tables;
        offset.Tables = Encode(current);

        // A large catalog is read less often.
        checkedAt = settings.Context.Time.GetTimestamp();
        interval = MinInterval + TimeSpan.FromMilliseconds(10L * all.Count);
        return stored != offset.Tables || settings.Gaps.HasChanged;
    }

    private static (PgTableName Name, TableState State, string[] Generated, bool IsDeferrable) Read(Npgsql.NpgsqlDataReader row)
    {
        var name = new PgTableName(row.GetFieldValue<uint>(2), row.GetString(0), row.GetString(1));
        var file = row.GetFieldValue<uint>(3);
        var state = new TableState(
            name.Oid, file, row.GetInt32(4), row.GetInt32(5), row.GetInt32(6), row[7] as string[] ?? [], row.GetBoolean(8))
        {
            Dropped = row.GetInt32(4) - row.GetInt32(9),
            Names = row.GetInt32(10),
        };
        return (name, state, row[11] as string[] ?? [], row.GetBoolean(12));
    }

    /// <returns>Null if the state is too large for an offset.</returns>
    private static string? Encode(Dictionary<string, TableState> tables)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(tables);
        Span<byte> packed = new byte[MaxStoredBytes];
        return json.Length <= MaxInflatedBytes && BrotliEncoder.TryCompress(json, packed, out var length, quality: 4, window: 16)
            ? Convert.ToBase64String(packed[..length])
            : null;
    }

    private static Dictionary<string, TableState>? Decode(string? stored)
    {
        if (stored is null)
        {
            return null;
        }

        var json = new byte[MaxInflatedBytes];
        return BrotliDecoder.TryDecompress(Convert.FromBase64String(stored), json, out var length)
            ? JsonSerializer.Deserialize<Dictionary<string, TableState>>(json.AsSpan(0, length))
            : throw new PermanentConnectException("The offset's captured_tables is invalid. Remove that member.");
    }

    private void Compare(Dictionary<string, TableState> previous, Dictionary<string, TableState> current)
    {
        existing.UnionWith(previous.Values.Select(static table => table.Oid));
        foreach (var name in previous.Keys.Union(current.Keys).Where(name => name != settings.Options.SignalTable))
        {
            var reason = (previous.GetValueOrDefault(name), current.GetValueOrDefault(name)) switch
            {
                (_, null) => name.Split('.', 2) is [var schema, var table] && settings.Includes(schema, table) ? CaptureGaps.Removed : null,
                (null, var added) => existing.Contains(added.Oid) ? CaptureGaps.Replaced : null,
                var (before, after) => FindChange(before, after),
            };
            if (reason is not null)
            {
                settings.Gaps.Add(name, reason);
            }
        }
    }

    private string? FindChange(TableState before, TableState after)
    {
        var hasAttached = after.Partitions.Except(before.Partitions)
            .Any(partition => uint.TryParse(partition.Split(':')[0], out var oid) && existing.Contains(oid));
        var isRenamed = (before.Columns, before.Dropped) == (after.Columns, after.Dropped) && before.Names != after.Names;
        var mayBeAddedAgain = after.Columns > before.Columns && after.Dropped > before.Dropped;
        return before.Oid != after.Oid ? CaptureGaps.Replaced
            : hasAttached || before.Partitions.Except(after.Partitions).Any() ? CaptureGaps.PartitionChanged
            : after.FilledColumn > before.Columns || (before.File != after.File && before.Types != after.Types) ? CaptureGaps.Rewritten
            : isRenamed || mayBeAddedAgain ? CaptureGaps.Rewritten
            : after.IsPublished && !before.IsPublished ? "Its changes were not published for some time."
            : null;
    }

    private void Report(string subject, IEnumerable<string> affected, string problem)
    {
        var all = affected.ToList();
        var names = string.Join(", ", all.Take(MaxNamedTables)) + (all.Count > MaxNamedTables ? " and others" : "");
        task.SetProblem(subject, all.Count == 0 ? null : $"{names}. {problem}");
    }

    /// <summary>What the offset stores about a table.</summary>
    /// <param name="File">Changes when the table is rewritten.</param>
    /// <param name="FilledColumn">The last column that was added with a value for the existing rows.</param>
    /// <param name="Types">A hash of the columns' types.</param>
    /// <param name="Partitions">The OID and the file of each partition.</param>
    private sealed record TableState(uint Oid, uint File, int Columns, int FilledColumn, int Types, string[] Partitions, bool IsPublished)
    {
        /// <summary>Gets the number of dropped columns.</summary>
        public int Dropped { get; init; }

        /// <summary>Gets a hash of the columns' names and of the primary key.</summary>
        public int Names { get; init; }
    }
}

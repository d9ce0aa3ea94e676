using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Reads the captured tables for a verification. Each chunk is one query, outside any transaction.</summary>
internal sealed class PgSourceTables(CdcSettings settings) : ISourceTables
{
    // Row filters exist from version 15 on.
    private const string FactsQuery = """
        SELECT c.oid, reltuples::int8, to_jsonb(p) ->> 'rowfilter' IS NOT NULL OR row_security_active(c.oid),
            CASE WHEN relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid)
                    THEN 'the changes of its child tables have other topics'
                WHEN p.pubname IS NULL AND (relkind = 'p' OR relispartition)
                    THEN 'its changes are published under the name of its parent or its partitions' END,
            ARRAY(SELECT relid::oid FROM pg_partition_ancestors(c.oid) UNION SELECT relid::oid FROM pg_partition_tree(c.oid))
        FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
        LEFT JOIN pg_publication_tables p ON (pubname, schemaname, tablename) = ($1, nspname, relname) WHERE relkind IN ('r', 'p')
        """;

    private const string UnpublishedColumnsQuery = """
        SELECT attname::text FROM pg_attribute LEFT JOIN pg_publication_tables p ON (pubname, schemaname, tablename) = ($2, $3, $4)
        WHERE attrelid = $1 AND attgenerated = '' AND NOT (to_jsonb(p) -> 'attnames') ? attname
        """;

    private readonly CdcOptions options = settings.Options;
    private List<PgTableName> names = [];

    public async Task<IReadOnlyList<SourceTable>> ListAsync(CancellationToken cancellationToken)
    {
        await using var session = await PgSession.OpenAsync(settings, cancellationToken);
        var catalog = await PgCatalog.LoadAsync(session, settings);
        names = (await PgCatalog.ListAsync(session)).FindAll(name => name.Id != options.SignalTable);
        var facts = (await session.QueryAsync(
            FactsQuery,
            static row => ((uint)row[0], (row.GetInt64(1), row.GetBoolean(2), Reason: row[3] as string, row[4] as uint[])),
            options.PublicationName)).ToDictionary();
        names.RemoveAll(name => !settings.Includes(name.Schema, name.Name) || ShadowTables.IsTemporary(name.Id));
        var compared = names.Select(static name => name.Oid).Where(oid => facts.GetValueOrDefault(oid).Reason is null).ToHashSet();
        List<SourceTable> tables = [];
        foreach (var name in names)
        {
            var table = new CapturedTable(settings, catalog.Mapper, await catalog.DescribeAsync(name));
            var (rows, isFiltered, reason, relatives) = facts.GetValueOrDefault(name.Oid);
            if (reason is not null && compared.Overlaps(relatives ?? []))
            {
                // Its rows are compared under the name of its parent or its partitions.
                continue;
            }

            isFiltered |= options.SelectOverrides.ContainsKey(name.Id);
            tables.Add(new(name.Id, table.Topic, table.KeySchema)
            {
                EstimatedRows = rows >= 0 ? rows : null,
                SkipReason = reason ?? VerifiedRows.SkipReason(isFiltered, options.SkippedOperations),
            });
        }

        return tables;
    }

    public async IAsyncEnumerable<IReadOnlyList<ConnectRecord>> ReadAsync(
        SourceTable table, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var session = await PgSession.OpenAsync(settings, cancellationToken);
        var captured = await DescribeAsync(session, names.First(name => name.Id == table.Name));
        var order = captured.Definition.CanPageBy(captured.Definition.UniqueKey) ? captured.Definition.UniqueKey : [];
        var limit = order.Length > 0 ? VerifiedRows.ChunkRows : long.MaxValue;
        var records = new ChangeRecordBuffer(settings);
        var source = records.Source(new(null, records.NowMicros, null), captured, 0, "true");
        string[]? after = null;
        for (var count = limit; count == limit;)
        {
            count = 0;
            await foreach (var row in new TableScan(session, captured, order) { After = after }.ReadFirstAsync(limit))
            {
                records.AddSnapshotRow(captured, row.Cells, source);
                records.Bytes += row.Bytes;
                after = row.Key;
                count++;
                if (records.Count == VerifiedRows.BatchRows || records.Bytes >= VerifiedRows.BatchBytes)
                {
                    yield return records.Take();
                }
            }
        }

        if (!records.IsEmpty)
        {
            yield return records.Take();
        }
    }

    public ValueTask DisposeAsync() => default;

    /// <summary>Returns a table without the columns that the publication's column list leaves out.</summary>
    private async Task<CapturedTable> DescribeAsync(PgSession session, PgTableName name)
    {
        var catalog = await PgCatalog.LoadAsync(session, settings);
        var table = await catalog.DescribeAsync(name);
        var unpublished = await session.QueryAsync(
            UnpublishedColumnsQuery, static row => row.GetString(0), name.Oid, options.PublicationName, name.Schema, name.Name);
        var columns = table.Columns.ExceptBy(unpublished.Except(table.UniqueKey), static column => column.Name);
        return new(settings, catalog.Mapper, table with { Columns = [.. columns] });
    }
}

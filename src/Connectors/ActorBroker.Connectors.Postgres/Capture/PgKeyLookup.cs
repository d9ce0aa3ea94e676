using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Events;
using ActorBroker.Connectors.Postgres.Settings;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Reads the rows of keys that are given as canonical text, in the session's open transaction.</summary>
internal sealed class PgKeyLookup(CdcSettings settings, CapturedTable table)
{
    private const int FetchSize = 128;

    private readonly PgColumn[] columns = Array.ConvertAll(table.KeyColumns, index => table.Definition.Columns[index]);

    public async Task<IncrementalChunk> ReadAsync(PgSession session, CaptureRequest request, PgVisibility visibility)
    {
        if (await session.ScalarAsync<bool>("SELECT row_security_active($1::oid)", table.Name.Oid))
        {
            throw new NotSupportedException("Row-level security may hide rows, which would count as deleted. Give the role BYPASSRLS.");
        }

        VerifiedRows.CheckKeys(request.Keys, table.KeySchema);
        var keys = request.Keys.Select(key => key.Select((text, part) => TextOf(columns[part], text)).ToArray()).ToList();
        var scan = new TableScan(session, table, []) { Filter = Condition(keys), Parameters = keys.SelectMany(Enumerable.OfType<string>) };
        var chunk = new IncrementalChunk(table, Array.ConvertAll(columns, static column => column.Name), visibility, lsn: 0);
        var bytes = 0L;
        await foreach (var row in scan.ReadAsync(FetchSize))
        {
            chunk.Add(row.Cells);
            bytes += row.Bytes;
            if (bytes > settings.MaxBatchBytes && request.CanShrink)
            {
                break;
            }
        }

        if (bytes > settings.MaxBatchBytes && request.CanShrink)
        {
            await session.ExecuteAsync("CLOSE ALL");
            request.Shrink();
            return await ReadAsync(session, request, visibility);
        }

        chunk.AddMissing(keys.Select(EmptyRow));
        return chunk;
    }

    private string Condition(List<string?[]> keys)
    {
        var number = 0;
        return string.Join(" OR ", keys.Select(key => string.Join(" AND ", key.Select((text, part) =>
            PgSession.Quote(columns[part].Name) + (text is null ? " IS NULL" : $" = ${++number}")))));
    }

    private object?[] EmptyRow(string?[] key)
    {
        var row = Enumerable.Repeat<object?>(CapturedColumn.Absent, table.Columns.Length).ToArray();
        foreach (var (index, text) in table.KeyColumns.Zip(key))
        {
            row[index] = text is null ? null : table.Columns[index]!.Parse(text);
        }

        return row;
    }

    /// <summary>Returns a value in the server's text form.</summary>
    private string? TextOf(PgColumn column, string? text) => text is null ? null : column.Type switch
    {
        { Kind: PgTypeKind.Domain } domain => TextOf(column with { Type = domain.Inner! }, text),
        { Name: "bytea" } => @"\x" + Convert.ToHexString(VerifiedRows.DecodeBinary(text, settings.Options.Binaries)),
        { Name: "numeric" } when settings.Options.Decimals != DecimalHandling.Double => text,
        { Name: "time" or "timestamp" } when settings.Options.Times != TemporalPrecision.Connect || column.Modifier is >= 0 and <= 3 =>
            text,
        { Name: "int2" or "int4" or "int8" or "oid" or "bool" or "float4" or "float8" or "date" or "timestamptz" } => text,
        { Name: "text" or "varchar" or "bpchar" or "char" or "name" or "citext" or "uuid" or "ltree" } => text,
        { Name: "inet" or "cidr" or "macaddr" or "macaddr8" } or { Kind: PgTypeKind.Enum } => text,
        _ => throw VerifiedRows.InexactKey(column.Name),
    };
}

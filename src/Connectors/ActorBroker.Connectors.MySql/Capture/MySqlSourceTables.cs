using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Events;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Capture;

/// <summary>Reads the captured tables for a verification. Each chunk is one query, outside any transaction.</summary>
internal sealed class MySqlSourceTables(MySqlCdcSettings settings) : ISourceTables
{
    private readonly Dictionary<string, MySqlTableName> names = [];
    private readonly MySqlEventSchemas schemas = new(settings.ConnectorName);

    public async Task<IReadOnlyList<SourceTable>> ListAsync(CancellationToken cancellationToken)
    {
        using var session = await CaptureIo.OpenAsync(settings, cancellationToken);
        var server = await MySqlServerInfo.ReadAsync(session);
        List<SourceTable> tables = [];
        foreach (var row in await session.QueryAsync("SELECT table_schema, table_name, table_rows FROM information_schema.tables "
            + "WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') ORDER BY 1, 2"))
        {
            var name = new MySqlTableName(row[0]!, row[1]!);
            if (settings.Includes(name) && !ShadowTables.IsTemporary($"{name}") && $"{name}" != settings.Options.SignalTable)
            {
                var table = await DescribeAsync(session, server, name);
                var isFiltered = settings.Options.SelectOverrides.ContainsKey(table.Id);
                names[table.Id] = name;
                tables.Add(new(table.Id, table.Topic, table.KeySchema)
                {
                    EstimatedRows = MySqlServerInfo.Number(row[2]),
                    SkipReason = VerifiedRows.SkipReason(isFiltered, settings.Options.SkippedOperations),
                });
            }
        }

        return tables;
    }

    public async IAsyncEnumerable<IReadOnlyList<ConnectRecord>> ReadAsync(
        SourceTable table, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var session = await CaptureIo.OpenAsync(settings, cancellationToken);
        var name = names[table.Name];
        var converter = await DescribeAsync(session, await MySqlServerInfo.ReadAsync(session), name);
        var order = await KeyOrder.FindAsync(session, converter.Definition, converter.Definition.Key);
        var select = new TableSelect(converter, order is null ? [] : converter.Definition.Key, order);
        var records = new MySqlRecordBuffer(settings) { Schemas = schemas };
        var source = records.Source(new(records.NowMicros, 0, null, ""), name.Database, name.Table, 0, "true");
        string[]? after = null;
        do
        {
            await session.StartQueryAsync(select.Build(after) + (select.IsOrdered ? $" LIMIT {VerifiedRows.ChunkRows}" : ""));
            after = null;
            for (var count = 1L; await session.Channel.ReadAsync(cancellationToken) is var packet && !select.IsEnd(packet.Span); count++)
            {
                var row = select.Read(packet.Span, out var failure);
                if (failure is not null)
                {
                    throw new ConnectDataException($"Failed to read {converter.Describe(row)}: {failure.Message}", failure);
                }

                records.AddSnapshotRow(converter, row, source);
                records.Bytes += packet.Length;
                after = select.IsOrdered && count == VerifiedRows.ChunkRows ? select.KeyOf(select.KeyPart(packet.Span)) : null;
                if (records.Count == VerifiedRows.BatchRows || records.Bytes >= VerifiedRows.BatchBytes)
                {
                    yield return records.Take();
                }
            }
        }
        while (after is not null);

        if (records.Count > 0)
        {
            yield return records.Take();
        }
    }

    public ValueTask DisposeAsync() => default;

    private async Task<TableConverter> DescribeAsync(MySqlSession session, MySqlServerInfo server, MySqlTableName name) =>
        (await DefinitionReconciler.ShowAsync(session, server, name)).Table is { } table
            ? new(settings, table, schemas.Source)
            : throw new NotSupportedException($"Failed to read the definition of {name}. Check that it exists, and grant SELECT on it.");
}

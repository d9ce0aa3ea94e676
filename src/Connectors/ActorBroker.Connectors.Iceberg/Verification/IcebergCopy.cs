using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Mirrors;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;
using ActorBroker.Connectors.Iceberg.Sink;
using ActorBroker.Connectors.Iceberg.Tables;

namespace ActorBroker.Connectors.Iceberg.Verification;

/// <summary>Reads a mirror's rows, or all versions in a table of changes, for a comparison with the source.</summary>
internal sealed class IcebergCopy : ICopyTable
{
    private const string Cdc = "_cdc";
    private const int MaxBatchRows = 1000;
    private const int MaxBatchChars = 1 << 20;

    private readonly Lakehouse lake;
    private readonly TableName table;
    private readonly RowChanges changes;
    private readonly string[] keyNames;
    private readonly string[] sampleNames;
    private readonly HashSet<string> jsonColumns;
    private readonly bool isChange;
    private ExpectedColumn? expected;
    private string[] lastNames = [];

    /// <exception cref="NotSupportedException">The table does not show each key's current row.</exception>
    public IcebergCopy(IcebergSinkOptions options, PluginContext context, ConnectRecord sample)
    {
        table = new TableRouter(options).Route(sample.Value.Value) is [var only]
            ? only
            : throw new NotSupportedException("The sink does not write the topic's records to exactly one table.");
        if (!options.Mirrors && RecordFields.Find(sample.Value, Cdc, "op").Value is null)
        {
            throw new NotSupportedException($"The sink appends to {table} without the field _cdc.op, so the current rows are unknown.");
        }

        var fields = RecordFields.Of(sample.Value).ToList();
        sampleNames = [.. fields.Select(static field => field.Name)];
        isChange = sample.Value.Schema?.IsChangeEvent == true;
        jsonColumns =
            [.. fields.Where(static one => LogicalTypes.KindOf(one.Data.Schema) == LogicalKind.Json).Select(static one => one.Name)];
        keyNames = sample.Key.Value is ConnectStruct or ConnectMap
            ? RowKeys.NamesOf(RowKeys.AsRow(sample.Key, sampleNames))
            : RowKeys.Declared(options, table, null) ?? throw new NotSupportedException($"The key of {table} is unknown. {RowKeys.Advice}");
        changes = new(options.Mirrors ? options : new() { CdcField = Cdc + ".op" });
        lake = new(options, context);
    }

    public string Name => table.Text;

    public async ValueTask<IReadOnlyList<ComparedRow>> ExpectAsync(
        IReadOnlyList<ConnectRecord> records, CancellationToken cancellationToken)
    {
        if (expected is null)
        {
            await OpenAsync(cancellationToken);
        }

        return [.. records.Select(Expect)];
    }

    public async IAsyncEnumerable<IReadOnlyList<ComparedRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (await OpenAsync(cancellationToken) is not { } session)
        {
            yield break;
        }

        var schema = session.Metadata.Schema;
        var columns = Array.FindAll(schema.Fields, static field => field.Name != Cdc);
        var positions = lake.Options.Rules.For(session.Metadata).IndexOf(columns);
        string[] names = [.. columns.Select((column, i) =>
            Array.Find(sampleNames, name => positions.GetValueOrDefault(name, -1) == i) ?? column.Name)];
        var keys = Array.ConvertAll(keyNames, name => positions.GetValueOrDefault(name, -1));
        var metadata = schema.Project(lake.Options.Mirrors ? [] : [Cdc + ".op", Cdc + ".offset"], StringComparer.Ordinal);
        var batch = new List<ComparedRow>();
        var chars = 0L;
        foreach (var file in (await TableContents.LoadAsync(session, 0, cancellationToken)).Files)
        {
            var deleted = file.HasEqualityDeletes
                ? throw new NotSupportedException($"The table {table} has equality deletes. Compact it in a query engine.")
                : await PositionDeletes.ReadAsync(session, file, cancellationToken);
            var reader = file.Open(session, IcebergType.StructOf([.. columns, .. metadata.Fields]), cancellationToken);
            while (await reader.ReadAsync() is { } row)
            {
                if (!deleted[reader.Position])
                {
                    batch.Add(Describe(row, names, keys));
                    chars += batch[^1].Values?.Sum(static text => text?.Length) ?? 0;
                }

                if (batch.Count == MaxBatchRows || chars >= MaxBatchChars)
                {
                    yield return batch;
                    batch = [];
                    chars = 0;
                }
            }
        }

        yield return batch;
    }

    public ValueTask DisposeAsync()
    {
        lake.Dispose();
        return default;
    }

    private async Task<TableSession?> OpenAsync(CancellationToken cancellationToken)
    {
        var session = await lake.OpenAsync(table, cancellationToken);
        var rules = (session is null ? lake.Options.Rules : lake.Options.Rules.For(session.Metadata)) with { Evolves = true };
        expected = new(new(0, "", session?.Metadata.Schema ?? IcebergType.StructOf([]), true), rules, new(rules) { IsChange = isChange });
        return session;
    }

    private ComparedRow Expect(ConnectRecord record)
    {
        var isDelete = changes.OperationOf(record.Value) == RowOperation.Delete;
        var keyed = isDelete ? RowKeys.OfDelete(RowKeys.AsRow(record.Key, sampleNames), record.Value, keyNames) : record.Value;
        var key = Array.ConvertAll(keyNames, name => Normalize(name, expected!.TextOf(name, RecordFields.Find(keyed, name))));
        if (isDelete)
        {
            return new(key, [], null);
        }

        var fields = RecordFields.Of(record.Value).Where(field => field.Name != Cdc && field.Name != lake.Options.CdcField).ToArray();
        var names = Array.ConvertAll(fields, static field => field.Name);
        lastNames = names.AsSpan().SequenceEqual(lastNames) ? lastNames : names;
        return new(key, lastNames, Array.ConvertAll(fields, field => Normalize(field.Name, expected!.TextOf(field.Name, field.Data))));
    }

    private ComparedRow Describe(ConnectStruct row, string[] names, int[] keys)
    {
        var values = new string?[names.Length];
        for (var i = 0; i < values.Length; i++)
        {
            values[i] = Normalize(names[i], CanonicalText.Of(row.Schema.Fields[i].Schema, row.Values[i]));
        }

        var change = RecordFields.Find(row, Cdc);
        var key = Array.ConvertAll(keys, index => index < 0 ? null : values[index]);
        return new(key, names, RecordFields.Find(change, "op").Value is "D" ? null : values)
        {
            Version = RecordFields.Find(change, "offset").Value as long? ?? 0,
        };
    }

    /// <summary>A snapshot and a log can format the same JSON differently.</summary>
    private string? Normalize(string name, string? text) =>
        text is not null && jsonColumns.Contains(name) ? CanonicalText.OfJson(text) : text;
}

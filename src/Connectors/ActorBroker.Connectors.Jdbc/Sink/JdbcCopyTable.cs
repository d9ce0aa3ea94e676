using System.Data.Common;
using System.Runtime.CompilerServices;
using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Jdbc.Databases;
using MySqlConnector;

namespace ActorBroker.Connectors.Jdbc.Sink;

/// <summary>Reads a sink's table in chunks of its key, for a comparison with its source.</summary>
internal sealed class JdbcCopyTable : ICopyTable
{
    private const int ChunkRows = 10_000;
    private const int BatchCharacters = 1 << 16;

    private readonly JdbcSinkOptions options;
    private readonly SqlDatabase database;
    private readonly SinkFieldReader reader;
    private readonly SinkValueEncoder encoder;
    private readonly SqlTableName name;
    private readonly string[] keyFields;
    private readonly string[] decimalFields;
    private SqlTable? table;
    private Layout? layout;

    public JdbcCopyTable(JdbcSinkOptions options, SqlDatabase database, ConnectRecord sample)
    {
        if (options.KeyMode is JdbcKeyMode.None or JdbcKeyMode.Kafka)
        {
            throw new NotSupportedException("its rows do not have the source's key (pk.mode)");
        }

        this.options = options;
        this.database = database;
        reader = new(options);
        encoder = new(options, database);
        name = SinkRowMapper.TableOf(sample.Topic, options, database);
        reader.Read(new(sample, default, 0));
        keyFields = [.. reader.Fields.Take(reader.KeyCount).Select(static field => field.Name)];
        decimalFields = [.. reader.Fields
            .Where(static field => LogicalTypes.KindOf(field.Schema) is LogicalKind.Decimal or LogicalKind.VariableDecimal)
            .Select(static field => field.Name)];
    }

    public string Name => name.ToString();

    public async ValueTask<IReadOnlyList<ComparedRow>> ExpectAsync(
        IReadOnlyList<ConnectRecord> records, CancellationToken cancellationToken)
    {
        await OpenAsync(cancellationToken);
        List<(SqlColumn Column, string?[] Row, int Index)> inputs = [];
        var rows = records.Select(record => Expect(record, inputs)).ToList();
        foreach (var group in inputs.GroupBy(static input => input.Column.CastType))
        {
            var type = group.Key is "money" ? "numeric::money" : group.Key;
            var sql = $"SELECT v::{type} FROM unnest($1) WITH ORDINALITY r(v, n) ORDER BY n";
            try
            {
                var texts = await database.QueryAsync(sql, [group.Select(static one => one.Row[one.Index]).ToArray()], cancellationToken);
                foreach (var (input, text) in group.Zip(texts))
                {
                    input.Row[input.Index] = text[0];
                }
            }
            catch (DbException error) when (database.IsBadRow(error))
            {
                // The column cannot have these values, so their text differs as it is.
            }
        }

        return rows.ConvertAll(row => row with { Key = row.Values?[..keyFields.Length] ?? [] });
    }

    public async IAsyncEnumerable<IReadOnlyList<ComparedRow>> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // The sink may have created or changed the table since the source was read.
        await database.DisposeAsync();
        await OpenAsync(cancellationToken);
        if (table is not { Columns: var columns })
        {
            yield break;
        }

        var keys = Array.ConvertAll(keyFields, field => Find(field) ?? throw new NotSupportedException($"it has no key column '{field}'"));
        SqlColumn[] read = [.. keys, .. columns.Except(keys)];
        var names = Array.ConvertAll(read, static column => column.Name);
        var last = new object?[keys.Length];
        for (var (count, isFirst) = (ChunkRows, true); count == ChunkRows; isFirst = false)
        {
            await using var command = database.CreateCommand(SelectChunk(read, keys, isFirst), isFirst ? [] : last);
            await using var rows = await command.ExecuteReaderAsync(cancellationToken);
            List<ComparedRow> batch = [];
            var characters = 0;
            for (count = 0; await rows.ReadAsync(cancellationToken); count++)
            {
                var values = new string?[read.Length];
                for (var index = 0; index < values.Length; index++)
                {
                    var value = ValueOf(rows, index, read[index]);
                    values[index] = TextOf(value, read[index]);
                    characters += 16 + (values[index]?.Length ?? 0);
                    if (index < last.Length)
                    {
                        last[index] = value;
                    }
                }

                batch.Add(new(values[..keys.Length], names, values));
                if (characters > BatchCharacters)
                {
                    yield return batch;
                    batch = [];
                    characters = 0;
                }
            }

            yield return batch;
        }
    }

    public ValueTask DisposeAsync() => database.DisposeAsync();

    private static object ValueOf(DbDataReader rows, int index, SqlColumn column) =>
        rows is MySqlDataReader mySql && column.Kind == SqlKind.Decimal && !rows.IsDBNull(index)
            ? mySql.GetMySqlDecimal(index)
            : rows.GetValue(index);

    private async Task OpenAsync(CancellationToken cancellationToken)
    {
        if (database.IsOpen)
        {
            return;
        }

        await database.OpenAsync(cancellationToken, retry: false);
        if (database is PostgresSqlDatabase)
        {
            await database.ExecuteAsync(PostgresSqlDatabase.PortableOutput, [], cancellationToken);
        }

        table = await database.DescribeTableAsync(name, cancellationToken);
        layout = null;
    }

    /// <summary>A decimal column that was widened to text has its older numbers with fewer zeros.</summary>
    private string? TextOf(object? value, SqlColumn column) =>
        value is string text && column is { Kind: SqlKind.Text, IsDocumentField: false } && decimalFields.Contains(column.Name)
            ? CanonicalText.OfDigits(text)
            : StoredText.Of(value, column);

    private SqlColumn? Find(string field) => table is null ? null : SqlColumn.Find(table.Columns, database.NormalizeName(field));

    private string SelectChunk(SqlColumn[] columns, SqlColumn[] keys, bool isFirst)
    {
        var names = Array.ConvertAll(keys, key => database.Quote(key.Name));
        var parameters = keys.Select((_, index) => database.Parameter(index)).ToList();

        // MySQL uses no index for a comparison of rows.
        var after = database is MySqlDatabase
            ? string.Join(" OR ", keys.Select((_, end) => string.Join(
                " AND ", names[..(end + 1)].Select((key, index) => $"{key} {(index < end ? '=' : '>')} {parameters[index]}"))))
            : $"({database.Quote(keys)}) > ({string.Join(", ", parameters)})";
        return $"SELECT {string.Join(", ", columns.Select(Select))} FROM {database.Quote(name)} "
            + $"{(isFirst ? "" : $"WHERE {after} ")}ORDER BY {database.Quote(keys)} LIMIT {ChunkRows}";
    }

    private string Select(SqlColumn column) => (database, column, database.Quote(column.Name)) switch
    {
        // The text of a FLOAT has only six digits.
        (MySqlDatabase, { Kind: SqlKind.Float32 }, var quoted) => $"{quoted} + 0e0",
        (MySqlDatabase, { Kind: SqlKind.Bits }, var quoted) => $"CAST({quoted} AS BINARY)",
        (MySqlDatabase, { HasDate: true } or { Kind: SqlKind.Time }, var quoted) => $"CAST({quoted} AS CHAR)",
        (_, _, var quoted) => quoted,
    };

    private ComparedRow Expect(ConnectRecord record, List<(SqlColumn, string?[], int)> inputs)
    {
        if (record.Value.Value is null && !options.DeletesRows)
        {
            return new([], [], null);
        }

        reader.Read(new(record, default, 0));
        if (layout is null || !layout.Fields.SequenceEqual(reader.Fields.Select(static field => field.Name)))
        {
            layout = CreateLayout();
        }

        var values = new string?[layout.Names.Length];
        for (var index = 0; index < reader.Fields.Count; index++)
        {
            var (field, column) = (reader.Fields[index], layout.Columns[index]);
            if (column is null)
            {
                // The sink adds a column with the next change, and the other rows then get its default.
                var text = CanonicalText.Of(field.Schema, field.Value);
                values[index] = index >= reader.KeyCount && text == CanonicalText.Of(field.Schema, field.Schema?.Default) ? null : text;
                continue;
            }

            values[index] = Expect(field, column, layout.Fits[index]!);
            if (values[index] is not null && StoredText.NeedsServer(column))
            {
                inputs.Add((column, values, index));
            }
        }

        return new([], layout.Names, values);
    }

    private string? Expect(JdbcField field, SqlColumn column, ColumnFit fit)
    {
        try
        {
            return fit.Holds(field, reader.IsChange)
                ? TextOf(encoder.Encode(field, column), column)
                : CanonicalText.Of(field.Schema, field.Value);
        }
        catch (ConnectDataException)
        {
            return CanonicalText.Of(field.Schema, field.Value);
        }
    }

    private Layout CreateLayout()
    {
        string[] fields = [.. reader.Fields.Select(static field => field.Name)];
        var columns = Array.ConvertAll(fields, Find);
        var removed = reader.IsWholeRow ? table?.Columns.Where(options.Mirrors).Except(columns) : null;
        return new(
            fields,
            [.. fields.Zip(columns, static (field, column) => column?.Name ?? field), .. removed?.Select(static one => one!.Name) ?? []],
            columns,
            Array.ConvertAll(columns, column => column is null ? null : new ColumnFit(column, database, options)));
    }

    private sealed record Layout(string[] Fields, string[] Names, SqlColumn?[] Columns, ColumnFit?[] Fits);
}

using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;
using ActorBroker.Sql.Engine.Formats;
using ActorBroker.Sql.Language.Diagnostics;
using ActorBroker.Sql.Language.Syntax;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Scans;

/// <summary>Writes single rows to a stream or table.</summary>
internal sealed class SqlRowInserter : IAsyncDisposable
{
    private readonly SqlQueryContext context;
    private readonly SqlSource target;
    private readonly SqlRowWriter keys;
    private readonly SqlRowWriter values;
    private readonly Lazy<ISqlProducer> producer;

    /// <summary>The layout of a row: the target's columns, and then ROWTIME.</summary>
    private readonly List<SqlField> fields;

    public SqlRowInserter(SqlQueryContext context, SqlName target)
    {
        var source = GetTarget(context.Catalog, target);
        (this.context, this.target, producer) = (context, source, new(context.Topics.OpenProducer));
        keys = source.KeyPart.CreateWriter(context.Registry, source.SlotsOf(SqlColumnRole.Key));
        values = source.ValuePart.CreateWriter(context.Registry, source.SlotsOf(SqlColumnRole.Value));
        fields = [.. source.RowFields.Take(source.Columns.Count + 1)];
    }

    public static SqlSource GetTarget(SqlCatalog catalog, SqlName name) => catalog.GetSource(name.Value, name.Span) switch
    {
        { IsReadOnly: true } => throw new SqlException($"{name} was created with SOURCE, so it is read-only.", name.Span),
        { Window: not null } => throw new SqlException($"{name} is windowed, so only a persistent query can write to it.", name.Span),
        var source => source,
    };

    public static async Task InsertAsync(InsertValuesStatement statement, SqlQueryContext context, CancellationToken cancellation)
    {
        await using var inserter = new SqlRowInserter(context, statement.Target);
        var record = inserter.ToRecord(statement);
        await new SqlTopicScanner(context).FindAsync(inserter.target, cancellation);
        await inserter.ProduceAsync(record, cancellation);
    }

    public ProducerRecord ToRecord(InsertValuesStatement statement)
    {
        int[] slots = statement.Columns.Count == 0
            ? [.. target.SlotsOf(SqlColumnRole.Key), .. target.SlotsOf(SqlColumnRole.Value)]
            : [.. statement.Columns.Select(name => SlotOf(name.Value, name.Span))];
        if (slots.Length != statement.Values.Count)
        {
            var names = string.Join(", ", slots.Select(slot => fields[slot].Name));
            throw new SqlException($"Expected a value for each of {names}, but found {statement.Values.Count}.", statement.Span);
        }

        return Encode(slots.Zip(statement.Values, (slot, value) =>
            (slot, Convert(slot, value.Span, type => context.Constants.CompileAs(value, type).Evaluate([])))), statement.Span);
    }

    /// <summary>Converts a JSON object. A name matches as it is, in upper case, or exactly if it is quoted.</summary>
    public ProducerRecord ToRecord(JsonElement row)
    {
        if (row.ValueKind != JsonValueKind.Object)
        {
            throw new SqlException("A row must be a JSON object.");
        }

        return Encode(
            from property in row.EnumerateObject()
            let slot = SlotOf(Fold(property.Name), default)
            select (slot, Convert(slot, default, type => SqlJson.Read(property.Value, type))),
            default);

        string Fold(string name) => name is ['`', .., '`'] or ['"', .., '"'] ? name[1..^1]
            : fields.Exists(field => field.Name == name) ? name
            : name.ToUpperInvariant();
    }

    /// <summary>Completes when the record is acknowledged. Calls may overlap.</summary>
    public Task ProduceAsync(ProducerRecord record, CancellationToken cancellation) => producer.Value.ProduceAsync(record, cancellation);

    public ValueTask DisposeAsync() => producer.IsValueCreated ? producer.Value.DisposeAsync() : default;

    /// <summary>Keeps null, which the implicit conversion turns into empty memory.</summary>
    public static ReadOnlyMemory<byte>? ToMemory(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;

    private int SlotOf(string name, SqlSpan span) => fields.FindIndex(field => field.Name == name) switch
    {
        < 0 => throw new SqlException(
            $"{target.Name} has no writable column {name}.{SqlSuggestions.DidYouMean(name, fields.Select(static one => one.Name))}", span),
        var slot when target.Columns.ElementAtOrDefault(slot)?.Role == SqlColumnRole.Header =>
            throw new SqlException($"{name} is a header column, so it is read-only.", span),
        var slot => slot,
    };

    private object? Convert(int slot, SqlSpan span, Func<SqlType, object?> read)
    {
        try
        {
            return read(fields[slot].Type);
        }
        catch (Exception error) when (error is SqlValueException or FormatException)
        {
            throw new SqlException($"Invalid value for {fields[slot].Name}: {error.Message}", span);
        }
    }

    private ProducerRecord Encode(IEnumerable<(int Slot, object? Value)> columns, SqlSpan span)
    {
        var (row, given) = (new object?[fields.Count], new HashSet<int>());
        foreach (var (slot, value) in columns)
        {
            row[slot] = given.Add(slot) ? value : throw new SqlException($"{fields[slot].Name} is given twice.", span);
        }

        if (target.IsTable && (keys.IsNull(row) || !given.IsSupersetOf(target.SlotsOf(SqlColumnRole.Key))))
        {
            var names = string.Join(", ", target.KeyPart.Columns.Select(static column => column.Name));
            throw new SqlException($"A row of table {target.Name} requires its primary key: {names}.", span);
        }

        if (row[^1] is < 0L)
        {
            throw new SqlException("ROWTIME cannot be negative.", span);
        }

        try
        {
            return new(target.Topic, ToMemory(keys.ToBytes(row)), ToMemory(values.ToBytes(row)), null, (long?)row[^1]);
        }
        catch (FormatException error)
        {
            throw new SqlException(error.Message, span);
        }
    }
}

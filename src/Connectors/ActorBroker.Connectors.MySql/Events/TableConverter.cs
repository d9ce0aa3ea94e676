using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Settings;

namespace ActorBroker.Connectors.MySql.Events;

/// <summary>Converts the rows of one version of a table. A row is an array with a cell for each column of the definition.</summary>
internal sealed class TableConverter
{
    private readonly int[] keyColumns;
    private readonly int[] valueColumns;
    private readonly CaptureGaps gaps;
    private readonly bool hasNullableKey;
    private readonly ConnectSchema keySchema;
    private readonly ConnectSchema valueSchema;
    private readonly bool rowIsValue;

    /// <param name="alsoNeeded">A column to convert although the records do not have it.</param>
    public TableConverter(MySqlCdcSettings settings, MySqlTable table, ConnectSchema source, string? alsoNeeded = null)
    {
        (Definition, Id) = (table, table.Name.ToString());
        Topic = settings.Topic(settings.Options.TopicPrefix, table.Name.Database, table.Name.Table);
        IsSignalTable = Id == settings.Options.SignalTable;
        gaps = settings.Gaps;
        hasNullableKey = table.HasNullableKey && ReferenceEquals(settings.KeyOf(table), table.Key);
        keyColumns = [.. settings.KeyOf(table).Select(table.IndexOf)];
        valueColumns = [.. Enumerable.Range(0, table.Columns.Count)
            .Where(index => IsSignalTable || settings.IncludesColumn(table.NamesOf(table.Columns[index])))];
        HashSet<int> needed = [.. keyColumns, .. valueColumns, .. table.Key.Select(table.IndexOf), table.IndexOf(alsoNeeded ?? "")];
        Columns =
            [.. table.Columns.Select((column, index) => needed.Contains(index) ? new ColumnConverter(settings, table, column) : null)];
        foreach (var index in keyColumns.Where(index => Columns[index]!.IsMasked || !valueColumns.Contains(index)))
        {
            settings.Logger.KeyNotHidden($"{Id}.{table.Columns[index].Name}");
        }

        rowIsValue = valueColumns.Length == Columns.Length && !Columns.Any(static column => column!.IsMasked);

        var name = settings.Options.SchemaNames.AdjustSchema(Topic);
        keySchema = ConnectSchema.Struct(keyColumns.Select(index => Columns[index]!.KeyField)) with { Name = name + ".Key" };
        valueSchema = ConnectSchema.Struct(
            valueColumns.Select(index => Columns[index]!.ValueField)) with { Name = name + ".Value", IsOptional = true };
        Envelope = DebeziumSchemas.Envelope(name + ".Envelope", valueSchema, source);
    }

    public MySqlTable Definition { get; }

    public string Id { get; }

    public string Topic { get; }

    public bool IsSignalTable { get; }

    /// <summary>Gets an entry for each column of the definition, which is null if the column is not needed.</summary>
    public ColumnConverter?[] Columns { get; }

    public ConnectSchema Envelope { get; }

    public ConnectSchema? KeySchema => keyColumns.Length == 0 || hasNullableKey ? null : keySchema;

    public ConnectStruct? Key(object?[]? row) =>
        row is null || keyColumns.Length == 0 || ReportNullKey(row) ? null : new(keySchema, Pick(row, keyColumns, masks: false));

    public ConnectStruct? Value(object?[]? row) =>
        row is null ? null : new(valueSchema, rowIsValue ? row : Pick(row, valueColumns, masks: true));

    public bool KeyDiffers(object?[] before, object?[] after) => Differ(keyColumns, before, after);

    public bool ValueDiffers(object?[] before, object?[] after) => Differ(valueColumns, before, after);

    /// <summary>Names a row for an error message.</summary>
    public string Describe(object?[] row) =>
        $"a row of table {Id}" + (keyColumns.Length == 0 ? "" : " with " + string.Join(", ", keyColumns.Select(index =>
        FormattableString.Invariant(
            $"{Definition.Columns[index].Name}={(row[index] is byte[] bytes ? Convert.ToHexString(bytes) : row[index])}"))));

    /// <summary>Returns whether the key has a NULL. Such rows would share a key, and compaction would keep only one.</summary>
    private bool ReportNullKey(object?[] row)
    {
        foreach (var column in hasNullableKey ? keyColumns : [])
        {
            if (row[column] is null)
            {
                gaps.Add(Id, CaptureGaps.NullInKey);
                return true;
            }
        }

        return false;
    }

    private static bool Differ(int[] columns, object?[] before, object?[] after)
    {
        foreach (var index in columns)
        {
            if (!ConnectValueComparer.Instance.Equals(before[index], after[index]))
            {
                return true;
            }
        }

        return false;
    }

    private object?[] Pick(object?[] row, int[] columns, bool masks)
    {
        var values = new object?[columns.Length];
        for (var field = 0; field < values.Length; field++)
        {
            values[field] = masks ? Columns[columns[field]]!.Mask(row[columns[field]]) : row[columns[field]];
        }

        return values;
    }
}

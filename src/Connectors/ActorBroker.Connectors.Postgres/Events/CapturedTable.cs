using System.Diagnostics.CodeAnalysis;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Debezium.Integrity;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>Converts the rows of one version of a table. A row is an array with a cell for each column of the definition.</summary>
internal sealed class CapturedTable
{
    private readonly string schemaName;
    private readonly int[] valueColumns;
    private readonly CaptureGaps gaps;
    private readonly bool hasNullableKey;
    private ConnectSchema keySchema;
    private ConnectSchema valueSchema;

    public CapturedTable(CdcSettings settings, PgTypeMapper mapper, PgTable table)
    {
        Definition = table;
        Topic = settings.Topic(settings.Options.TopicPrefix, Name.Schema, Name.Name);
        schemaName = settings.SchemaName(Topic);
        IsSignalTable = Name.Id == settings.Options.SignalTable;
        gaps = settings.Gaps;
        hasNullableKey = table.HasNullableKey && !settings.CustomKeys.Any(key => key.Tables.Matches(Name.Id));
        KeyColumns = ChooseKey(settings, table);
        Columns = new CapturedColumn?[table.Columns.Length];
        var included = new List<int>();
        foreach (var (index, column) in table.Columns.Index())
        {
            var id = $"{Name.Id}.{column.Name}";
            var isIncluded = IsSignalTable || settings.IncludesColumn(Name.NamesOf(column.Name));
            var isKey = KeyColumns.Contains(index) || table.UniqueKey.Contains(column.Name);
            if ((isIncluded || isKey) && mapper.Map(column.Type, column.Modifier, isKey) is { } mapping)
            {
                Columns[index] = new(settings, table, column, mapping);
                included.AddRange(isIncluded ? [index] : []);
            }
            else if (isIncluded)
            {
                settings.Logger.UnknownColumnType(id, column.Type.Name);
            }
        }

        valueColumns = [.. included];
        foreach (var index in KeyColumns.Where(index => Columns[index]!.IsMasked || !valueColumns.Contains(index)))
        {
            settings.Logger.KeyNotHidden($"{Name.Id}.{table.Columns[index].Name}");
        }

        BuildSchemas();
    }

    public PgTable Definition { get; }

    public PgTableName Name => Definition.Name;

    public string Topic { get; }

    public bool IsSignalTable { get; }

    /// <summary>Gets an entry for each column of the definition, which is null if the column is not needed.</summary>
    public CapturedColumn?[] Columns { get; }

    public int[] KeyColumns { get; }

    public ConnectSchema? KeySchema => KeyColumns.Length == 0 || hasNullableKey ? null : keySchema;

    public ConnectSchema Envelope { get; private set; }

    /// <summary>Makes the fields optional that are null in this row, which can be older than a NOT NULL constraint.</summary>
    public void AllowNullsOf(ReadOnlySpan<object?> row)
    {
        for (var index = 0; index < row.Length; index++)
        {
            if (row[index] is null && Columns[index] is { ValueField.Schema.IsOptional: false } column)
            {
                column.MakeOptional();
                BuildSchemas();
            }
        }
    }

    public ConnectStruct? Key(object?[]? row)
    {
        if (row is null || KeyColumns.Length == 0 || ReportNullKey(row))
        {
            return null;
        }

        var values = new object?[KeyColumns.Length];
        for (var field = 0; field < values.Length; field++)
        {
            values[field] = Columns[KeyColumns[field]]!.ToKey(row[KeyColumns[field]]);
        }

        return new(keySchema, values);
    }

    /// <summary>Returns the task's failure for a row with a value that cannot be converted.</summary>
    public ConnectDataException Reject(object?[] row, ConnectDataException cause)
    {
        var key = string.Join(", ", KeyColumns.Select(index => $"{Definition.Columns[index].Name}={JavaText.Of(row[index])}"));
        return new(
            $"Failed to read {(key is "" ? "a row" : $"the row with {key}")} of table {Name.Id}. {cause.Message} "
            + "To replace such values with null, set event.converting.failure.handling.mode=warn.", cause);
    }

    public ConnectStruct? Value(object?[]? row)
    {
        if (row is null)
        {
            return null;
        }

        var values = new object?[valueColumns.Length];
        for (var field = 0; field < values.Length; field++)
        {
            values[field] = Columns[valueColumns[field]]!.ToValue(row[valueColumns[field]]);
        }

        return new(valueSchema, values);
    }

    /// <summary>Returns whether the old key is known and differs from the new key.</summary>
    public bool KeyChanged(object?[] before, object?[] after) =>
        Differ(KeyColumns, before, after) && !LacksKey(before);

    public bool LacksKey(object?[] before) => Array.Exists(KeyColumns, column => before[column] == CapturedColumn.Absent);

    public bool ValueChanged(object?[] before, object?[] after) => Differ(valueColumns, before, after);

    /// <summary>Returns whether the key has a NULL. Such rows would share a key, and compaction would keep only one.</summary>
    private bool ReportNullKey(object?[] row)
    {
        foreach (var column in hasNullableKey ? KeyColumns : [])
        {
            if (row[column] is null)
            {
                gaps.Add(Name.Id, CaptureGaps.NullInKey);
                return true;
            }
        }

        return false;
    }

    private static bool Differ(int[] columns, object?[] before, object?[] after) =>
        Array.Exists(columns, column => !ConnectValueComparer.Instance.Equals(before[column], after[column]));

    private static int[] ChooseKey(CdcSettings settings, PgTable table)
    {
        var custom = settings.CustomKeys.Where(key => key.Tables.Matches(table.Name.Id))
            .SelectMany(key => table.Columns.Select(static column => column.Name).Where(key.Columns.Matches).OrderBy(key.Columns.IndexOf))
            .Distinct().ToArray();
        return Array.ConvertAll(custom.Length > 0 ? custom : table.UniqueKey, table.IndexOf);
    }

    [MemberNotNull(nameof(keySchema), nameof(valueSchema), nameof(Envelope))]
    private void BuildSchemas()
    {
        keySchema = ConnectSchema.Struct(KeyColumns.Select(index => Columns[index]!.KeyField)) with { Name = schemaName + ".Key" };
        valueSchema = ConnectSchema.Struct(valueColumns.Select(index => Columns[index]!.ValueField)) with
        {
            Name = schemaName + ".Value",
            IsOptional = true,
        };
        Envelope = EnvelopeSchemas.Envelope(schemaName + ".Envelope", valueSchema);
    }
}

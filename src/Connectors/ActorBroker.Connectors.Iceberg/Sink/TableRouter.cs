using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Connectors.Iceberg.Format;
using ActorBroker.Connectors.Iceberg.Rows;
using ActorBroker.Connectors.Iceberg.Settings;

namespace ActorBroker.Connectors.Iceberg.Sink;

/// <summary>Selects the tables of a record.</summary>
internal sealed class TableRouter(IcebergSinkOptions options)
{
    private readonly string[] path = options.RouteField.Split('.', StringSplitOptions.RemoveEmptyEntries);

    private readonly JavaRegex?[] patterns = [.. options.Tables.Select(table => options.ForTable(new(table), "route-regex") is { } pattern
        ? JavaRegex.FromSetting($"iceberg.table.{table}.route-regex", pattern)
        : null)];

    private (string? Value, TableName[] Tables) last = (null, []);

    /// <summary>Gets the tables that the settings name.</summary>
    public TableName[] Listed { get; } = [.. options.Tables.Select(static table => new TableName(table))];

    /// <summary>Gets whether every record goes to every listed table.</summary>
    public bool Broadcasts => path.Length == 0;

    /// <exception cref="ConnectDataException">The record names an invalid table.</exception>
    public TableName[] Route(object? value)
    {
        if (Broadcasts)
        {
            return Listed;
        }

        if (value is null)
        {
            throw new ConnectDataException(
                $"A tombstone has no route field, so its row cannot be deleted. Mark deletes with {IcebergSinkOptions.CdcSetting}.");
        }

        object? field = value is ConnectMap or ConnectStruct ? value
            : throw new ConnectDataException("The record's value is not an object.");
        foreach (var name in path)
        {
            field = field is ConnectMap map ? map[name] : field is ConnectStruct row && row.Schema.IndexOf(name) >= 0 ? row[name] : null;
        }

        var text = field is null ? null : ColumnValues.NameOf(field);
        if (text != last.Value)
        {
            last = (text, text is null ? [] : Select(text));
        }

        return last.Tables;
    }

    private TableName[] Select(string text) =>
        !options.IsDynamic ? [.. Listed.Where((_, index) => patterns[index]?.IsMatch(text) == true)]
        : new TableName(text.ToLowerInvariant()) is { IsValid: true } table && table.Text != options.DeadLetterTable ? [table]
        : throw new ConnectDataException($"The route field {options.RouteField} does not name a table for records, as namespace.table.");
}

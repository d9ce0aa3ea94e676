using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.Postgres.Catalog;
using ActorBroker.Connectors.Postgres.Settings;
using ActorBroker.Connectors.Postgres.Types;

namespace ActorBroker.Connectors.Postgres.Events;

/// <summary>Converts one column to its fields in keys and values.</summary>
internal sealed class CapturedColumn
{
    /// <summary>Marks an unchanged TOAST value, which PostgreSQL does not send.</summary>
    public static readonly object Unchanged = new();

    /// <summary>Marks a column of an old row that is outside the replica identity.</summary>
    public static readonly object Absent = new();

    private const string TypeParameter = "__debezium.source.column.";

    private readonly CdcSettings settings;
    private readonly PgMapping mapping;
    private readonly ColumnMask? mask;
    private readonly string id;
    private readonly string tableId;
    private readonly int length;
    private readonly object? absentValue;
    private bool hasWarned;

    public CapturedColumn(CdcSettings settings, PgTable table, PgColumn column, PgMapping mapping)
    {
        (this.settings, this.mapping, id) = (settings, mapping, $"{table.Name.Id}.{column.Name}");
        tableId = table.Name.Id;
        (length, var scale) = column.Type.Dimensions(column.Modifier);
        var schema = (column.IsNullable ? mapping.Schema.Optional() : mapping.Schema) with { Default = mapping.DefaultOf(column.Default) };
        absentValue = column.IsNullable ? null : schema.Default ?? mapping.Fallback;
        KeyField = new(settings.FieldName(column.Name), schema);

        var type = TypeName(column);
        if (settings.DescribedColumns.Matches(id) || settings.DescribedTypes.Matches($"{table.Name.Id}.{type}"))
        {
            // Debezium reports the dimensions of an unconstrained numeric only in the stream.
            schema = schema.WithParameter(TypeParameter + "type", type);
            schema = !table.IsStreamed && column is { Type.Name: "numeric", Modifier: < 0 }
                ? schema.WithParameter(TypeParameter + "length", "0")
                : schema.WithParameter(TypeParameter + "length", $"{length}").WithParameter(TypeParameter + "scale", $"{scale}");
            schema = schema.WithParameter(TypeParameter + "name", column.Name);
        }

        var names = settings.Options.InheritsRules ? table.Name.NamesOf(column.Name) : [id];
        mask = Array.Find(settings.Masks, candidate =>
            (mapping.Fallback is string || (mapping.Fallback is byte[] && candidate.Truncates)) && names.Any(candidate.Columns.Matches));
        if (mask is null or { Truncates: true } && Array.Exists(settings.Masks, other => !other.Truncates && other.Columns.Matches(id)))
        {
            settings.Logger.ColumnNotMasked(id, column.Type.Name);
        }

        ValueField = KeyField with { Schema = mask is null ? schema : schema.WithParameter(mask.Parameter.Name, mask.Parameter.Value) };
    }

    public ConnectField KeyField { get; private set; }

    public ConnectField ValueField { get; private set; }

    public bool IsMasked => mask is not null;

    public void MakeOptional()
    {
        KeyField = KeyField with { Schema = KeyField.Schema.Optional() };
        ValueField = ValueField with { Schema = ValueField.Schema.Optional() };
    }

    public object? Parse(ReadOnlySpan<char> text)
    {
        try
        {
            return mapping.Parse(text);
        }
        catch (Exception error) when (error is ConnectDataException or OverflowException or FormatException)
        {
            var reason = error is ConnectDataException ? error.Message : $"The value does not fit the schema {mapping.Schema}.";
            if (settings.Options.ConversionFailures == "fail")
            {
                throw new ConnectDataException($"Failed to convert a value of {id}: {reason}");
            }

            if (settings.Options.ConversionFailures == "warn" && !hasWarned)
            {
                hasWarned = true;
                settings.Logger.ValueNotConverted(id, reason);
                settings.Gaps.AddLoss(tableId, $"a value of {id} was delivered as null. {reason}");
            }

            return null;
        }
    }

    public object? ToKey(object? cell) => Resolve(cell, KeyField.Schema);

    public object? ToValue(object? cell)
    {
        var value = Resolve(cell, ValueField.Schema);
        return mask is null || cell == Unchanged ? value : mask.Apply(value, length);
    }

    private object? Resolve(object? cell, ConnectSchema schema) =>
        (cell == Unchanged ? mapping.Placeholder : cell == Absent ? absentValue : cell) is { } value ? PgMapping.Bind(value, schema) : null;

    private static string TypeName(PgColumn column) =>
        (column.Type.Name, column.Default?.StartsWith("nextval(", StringComparison.Ordinal)) switch
        {
            ("int2", true) => "SMALLSERIAL",
            ("int4", true) => "SERIAL",
            ("int8", true) => "BIGSERIAL",
            var (name, _) => name.ToUpperInvariant(),
        };
}

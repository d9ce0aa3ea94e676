using System.Text;
using ActorBroker.Connect;
using ActorBroker.Connectors.Debezium;
using ActorBroker.Connectors.MySql.Binlog;
using ActorBroker.Connectors.MySql.Ddl;
using ActorBroker.Connectors.MySql.Settings;
using ActorBroker.Connectors.MySql.Values;

namespace ActorBroker.Connectors.MySql.Events;

/// <summary>Converts one column to its fields in keys and values.</summary>
internal sealed class ColumnConverter
{
    private readonly MySqlCdcSettings settings;
    private readonly string id;
    private readonly string tableId;
    private readonly ColumnMask? mask;
    private readonly int maskedLength;
    private readonly object? zeroDate;
    private bool hasWarned;

    public ColumnConverter(MySqlCdcSettings settings, MySqlTable definition, MySqlColumn column)
    {
        var table = definition.Name;
        var names = settings.Options.InheritsRules ? definition.NamesOf(column) : [$"{table}.{column.Name}"];
        tableId = table.ToString();
        (this.settings, id, maskedLength) = (settings, $"{table}.{column.Name}", column.Length ?? int.MaxValue);
        Mapping = MySqlMapping.Of(settings.Booleans.Apply(column, id), settings.Modes)
            ?? throw new BinlogException($"The column {id} has the unsupported type {column.TypeName}. Add it to column.exclude.list.");
        var schema = column.IsOptional ? Mapping.Schema.Optional() : Mapping.Schema;
        schema = DefaultOf(column) is { } value ? schema with { Default = value } : schema;
        schema = settings.Options.IncludesComments && column.Comment is { } comment ? schema with { Doc = comment } : schema;
        zeroDate = column.IsOptional ? null : schema.Default ?? Mapping.Epoch;
        KeyField = new(settings.FieldName(column.Name), schema);
        if (settings.DescribedColumns.Matches(id) || settings.DescribedTypes.Matches($"{table}.{column.TypeName}"))
        {
            (string Name, object? Value)[] facts =
                [("type", column.TypeName), ("length", column.Length), ("scale", column.Scale), ("name", column.Name)];
            schema = facts.Where(static fact => fact.Value is not null)
                .Aggregate(schema, static (described, fact) =>
                    described.WithParameter("__debezium.source.column." + fact.Name, $"{fact.Value}"));
        }

        var isText = schema.Type == ConnectType.String;
        mask = Array.Find(settings.Masks, rule =>
            (isText || (rule.Truncates && schema is { Type: ConnectType.Bytes, Name: null })) && names.Any(rule.Columns.Matches));
        if (!isText && Array.Exists(settings.Masks, rule => !rule.Truncates && rule.Columns.Matches(id)))
        {
            settings.Logger.ColumnNotMasked(id);
        }

        ValueField = KeyField with { Schema = mask is null ? schema : schema.WithParameter(mask.Parameter.Name, mask.Parameter.Value) };
    }

    public MySqlMapping Mapping { get; }

    public ConnectField KeyField { get; }

    public ConnectField ValueField { get; }

    public bool IsMasked => mask is not null;

    public object? Mask(object? value) => mask is null ? value : mask.Apply(value, maskedLength);

    /// <param name="failure">Receives the row's first error, so that the caller can still find the end of the row.</param>
    public object? Convert(CellDecoder decode, ReadOnlySpan<byte> bytes, ref Exception? failure)
    {
        try
        {
            var value = decode(bytes);
            if (value != MySqlMapping.PartialDate)
            {
                return value ?? zeroDate;
            }

            settings.Gaps.AddLoss(tableId, $"a date in {id} has a zero month or day, and was delivered like 0000-00-00. Correct the date.");
            return zeroDate;
        }
        catch (Exception error) when (IsConversionError(error))
        {
            var reason = error is ConnectDataException ? error.Message : $"The value does not fit the schema {Mapping.Schema}.";
            if (settings.Options.ConversionFailures == "fail" || !KeyField.Schema.IsOptional)
            {
                failure ??= new ConnectDataException($"Failed to convert a value of {id}: {reason}");
            }
            else if (settings.Options.ConversionFailures == "warn" && !hasWarned)
            {
                hasWarned = true;
                settings.Logger.ValueNotConverted(id, reason);
                settings.Gaps.AddLoss(tableId, $"a value of {id} was delivered as null. {reason}");
            }

            return null;
        }
    }

    private static bool IsConversionError(Exception error) =>
        error is ConnectDataException or OverflowException or FormatException or ArgumentOutOfRangeException;

    private object? DefaultOf(MySqlColumn column)
    {
        try
        {
            if (column.Default is null)
            {
                return null;
            }

            var value = (Mapping.FromDefault ?? Mapping.FromText)(Encoding.UTF8.GetBytes(column.Default));
            return (value == MySqlMapping.PartialDate ? null : value) ?? (column.IsOptional ? null : Mapping.Epoch);
        }
        catch (Exception error) when (IsConversionError(error))
        {
            // Every row has its own value, so only the schema's default is missing.
            return null;
        }
    }
}

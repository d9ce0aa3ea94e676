using ActorBroker.Connect;
using ActorBroker.Connect.Data.Debezium;
using ActorBroker.Connect.Data.Evolution;
using ActorBroker.Connectors.Iceberg.Format;

namespace ActorBroker.Connectors.Iceberg.Rows;

/// <summary>Describes Iceberg's types in the model of schema evolution that all sinks share, and chooses a column's next type.</summary>
internal static class ColumnDomains
{
    public static ValueDomain Of(IcebergType type) => (type.Kind, type.Unit) switch
    {
        (IcebergKind.Date, _) or (_, DebeziumNames.Date) => new(DomainKind.Date),
        (_, DebeziumNames.Timestamp) => new(DomainKind.Timestamp, Scale: 3),
        (IcebergKind.Timestamp or IcebergKind.Timestamptz, _) or (_, DebeziumNames.MicroTimestamp or DebeziumNames.NanoTimestamp) =>
            new(DomainKind.Timestamp, Scale: 6),
        (_, { } unit) => new(DomainKind.Duration, Scale: unit == DebeziumNames.Time ? 3 : 6),
        (IcebergKind.Time, _) => new(DomainKind.Time, Scale: 6),
        (IcebergKind.Boolean, _) => new(DomainKind.Boolean),
        (IcebergKind.Int, _) => new(DomainKind.Integer, 32),
        (IcebergKind.Long, _) => new(DomainKind.Integer, 64),
        (IcebergKind.Float, _) => new(DomainKind.Float, 32),
        (IcebergKind.Double, _) => new(DomainKind.Float, 64),
        (IcebergKind.Decimal, _) => new(DomainKind.Decimal, type.Size - type.Scale, type.Scale),
        (IcebergKind.String or IcebergKind.Uuid, _) => ValueDomain.Text,
        _ => new(type.IsNested ? DomainKind.Nested : DomainKind.Bytes),
    };

    /// <summary>Returns the schema's name if it is one of Debezium's types that count days or parts of a second.</summary>
    public static string? UnitOf(ConnectSchema? schema) =>
        schema is { Type: ConnectType.Int32 or ConnectType.Int64, LogicalType: ConnectLogicalType.None }
        && LogicalTypes.KindOf(schema) is not (LogicalKind.None or LogicalKind.Year) ? schema.Name : null;

    /// <summary>Returns whether both are numbers, dates or times. Only a schema makes a boolean a number.</summary>
    public static bool AreRelated(ValueDomain column, ValueDomain given, ConnectSchema? schema) =>
        (column.IsNumber && given.IsNumber
            && (schema is not null || column.Kind == DomainKind.Boolean == (given.Kind == DomainKind.Boolean)))
        || (column.HasDate && given.HasDate) || (column.IsTime && given.IsTime);

    /// <summary>
    /// Returns the schema in which a value fits, or null. The column gets a new id unless Iceberg can promote its type, which means that
    /// the table's files must be rewritten.
    /// </summary>
    /// <param name="isChange">Whether a database has changed the type. Any other record cannot turn a column into text.</param>
    public static IcebergType? Widen(IcebergType schema, ColumnMisfitException misfit, bool isChange)
    {
        var type = misfit.Column.Type;
        if (WiderType(type, misfit.Value.Schema, misfit.Value.Value!, isChange) is not { } wider || wider == type)
        {
            return null;
        }

        var isPromotion = type.Unit == wider.Unit && type.Scale == wider.Scale && (type.Kind, wider.Kind)
            is (IcebergKind.Int, IcebergKind.Long) or (IcebergKind.Float, IcebergKind.Double) or (IcebergKind.Decimal, IcebergKind.Decimal);
        return schema.Map((_, field) =>
            ReferenceEquals(field, misfit.Column) ? field with { Id = isPromotion ? field.Id : 0, Type = wider } : field);
    }

    private static IcebergType? WiderType(IcebergType type, ConnectSchema? schema, object value, bool isChange)
    {
        var column = Of(type);
        var given = ValueDomain.Of(schema, value);
        var both = column.Widen(given);
        var related = !AreRelated(column, given, schema) ? null : both.Kind switch
        {
            _ when type.Unit is not null => new IcebergType(IcebergKind.Long)
            {
                Unit = both.HasDate ? DebeziumNames.MicroTimestamp : DebeziumNames.MicroTime,
            },
            DomainKind.Integer => new(both.Size <= 32 ? IcebergKind.Int : IcebergKind.Long),

            // The rewrite finds out whether the stored longs fit, and widens again if one does not.
            _ when column.Kind <= DomainKind.Float && (given.Kind == DomainKind.Float || both.Kind == DomainKind.Float) =>
                new(IcebergKind.Double),
            DomainKind.Decimal => DecimalFor(type, given, value),
            DomainKind.Timestamp =>
                new(LogicalTypes.KindOf(schema) == LogicalKind.Instant ? IcebergKind.Timestamptz : IcebergKind.Timestamp),
            DomainKind.Duration => new(IcebergKind.String),
            _ => null,
        };
        return related is not null && related != type && Of(related).Holds(schema, value) ? related
            : !isChange ? null
            : new(column.Kind == DomainKind.Bytes || given.Kind == DomainKind.Bytes ? IcebergKind.Binary : IcebergKind.String);
    }

    private static IcebergType? DecimalFor(IcebergType type, ValueDomain given, object value)
    {
        var needed = CanonicalText.OfNumber(value).Split('.') is [_, var fraction] ? fraction.Length : 0;
        var scale = needed <= type.Scale && type.Kind == IcebergKind.Decimal ? type.Scale
            : Math.Max(needed, given.Scale < IcebergType.MaxPrecision ? given.Scale : 0);
        return scale <= IcebergType.MaxPrecision ? new(IcebergKind.Decimal, IcebergType.MaxPrecision, scale) : null;
    }
}

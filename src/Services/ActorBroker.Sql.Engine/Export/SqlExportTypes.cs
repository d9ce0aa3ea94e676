using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Export;

/// <summary>Widens a column's type for a file. A sum or a hash of integers is exact, even beyond the range of its BIGINT column.</summary>
internal static class SqlExportTypes
{
    public const int MaxPrecision = 38;

    /// <summary>Returns the type with DECIMAL in each place where the value has such an integer.</summary>
    public static SqlType Widen(SqlType type, object? value) => (value, type.Kind) switch
    {
        (SqlDecimal { Scale: 0 } number, SqlTypeKind.Int or SqlTypeKind.BigInt) when number.Unscaled.GetBitLength() >= 64 =>
            SqlType.Decimal(MaxPrecision, 0),
        (object?[] items, SqlTypeKind.Array) => SqlType.Array(items.Aggregate(type.Element, Widen)),
        (SqlMap map, SqlTypeKind.Map) => SqlType.Map(map.Keys.Aggregate(type.Key, Widen), map.Values.Aggregate(type.Value, Widen)),
        (SqlStruct row, SqlTypeKind.Struct) => SqlType.Struct(type.Fields.Select(field =>
            row.Type.IndexOfField(field.Name) is >= 0 and var at ? field with { Type = Widen(field.Type, row.Values[at]) } : field)),
        _ => type,
    };

    /// <summary>Returns whether a value has an exact number at any level. Only such a value can widen its type.</summary>
    public static bool HasDecimal(object? value) => value switch
    {
        object?[] items => Array.Exists(items, HasDecimal),
        SqlMap map => map.Keys.Any(HasDecimal) || map.Values.Any(HasDecimal),
        SqlStruct row => HasDecimal(row.Values),
        _ => value is SqlDecimal,
    };
}

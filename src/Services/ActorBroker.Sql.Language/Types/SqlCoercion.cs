namespace ActorBroker.Sql.Language.Types;

/// <summary>The rules for conversions that need no CAST.</summary>
internal static class SqlCoercion
{
    /// <summary>Returns the narrowest type that holds the values of both types, or null.</summary>
    public static SqlType? CommonType(SqlType left, SqlType right)
    {
        if (left == right || right.Kind == SqlTypeKind.Null)
        {
            return left;
        }

        if (left.IsNumeric && right.IsNumeric)
        {
            var wider = left.Kind > right.Kind ? left : right;
            var scale = Math.Max(left.Scale, right.Scale);
            return wider.Kind == SqlTypeKind.Decimal ? BoundedDecimal(Math.Max(IntegerDigits(left), IntegerDigits(right)), scale) : wider;
        }

        return (left.Kind, right.Kind) switch
        {
            (SqlTypeKind.Null, _) => right,
            (SqlTypeKind.Array, SqlTypeKind.Array) when CommonType(left.Element, right.Element) is { } element => SqlType.Array(element),
            (SqlTypeKind.Map, SqlTypeKind.Map)
                when CommonType(left.Key, right.Key) is { } key && CommonType(left.Value, right.Value) is { } value =>
                SqlType.Map(key, value),
            (SqlTypeKind.Struct, SqlTypeKind.Struct) => CommonStruct(left, right),
            _ => null,
        };
    }

    public static bool CanWiden(SqlType from, SqlType to) => CommonType(to, from) == to;

    /// <summary>Returns whether a value may be inserted into a column. The conversion can still fail for some values.</summary>
    public static bool CanAssign(SqlType from, SqlType to) => (from.Kind, to.Kind) switch
    {
        (_, SqlTypeKind.Decimal) when from.IsNumeric => true,
        (SqlTypeKind.String, SqlTypeKind.Date or SqlTypeKind.Time or SqlTypeKind.Timestamp) => true,
        (SqlTypeKind.Date, SqlTypeKind.Timestamp) => true,
        (SqlTypeKind.Array, SqlTypeKind.Array) => CanAssign(from.Element, to.Element),
        (SqlTypeKind.Map, SqlTypeKind.Map) => CanAssign(from.Key, to.Key) && CanAssign(from.Value, to.Value),
        (SqlTypeKind.Struct, SqlTypeKind.Struct) =>
            from.Fields.All(field => to.IndexOfField(field.Name) is >= 0 and var index && CanAssign(field.Type, to.Fields[index].Type)),
        _ => CanWiden(from, to),
    };

    /// <summary>Returns the maximum number of digits before the decimal point of an INT, BIGINT or DECIMAL.</summary>
    public static int IntegerDigits(SqlType type) => type.Kind switch
    {
        SqlTypeKind.Int => 10,
        SqlTypeKind.BigInt => 19,
        _ => type.Precision - type.Scale,
    };

    /// <summary>Returns a DECIMAL type within the maximum precision. The integer digits get at least half of that precision.</summary>
    public static SqlType BoundedDecimal(int integerDigits, int scale) => SqlType.Decimal(
        Math.Clamp(integerDigits + scale, 1, SqlDecimal.MaxPrecision),
        Math.Min(scale, SqlDecimal.MaxPrecision - Math.Min(integerDigits, SqlDecimal.MaxPrecision / 2)));

    /// <summary>Returns a type with the fields of both structs. A value has NULL in the fields that its own type lacks.</summary>
    private static SqlType? CommonStruct(SqlType left, SqlType right)
    {
        List<SqlField> fields = [];
        foreach (var field in left.Fields)
        {
            var index = right.IndexOfField(field.Name);
            if (CommonType(field.Type, index < 0 ? SqlType.Null : right.Fields[index].Type) is not { } type)
            {
                return null;
            }

            fields.Add(field with { Type = type });
        }

        return SqlType.Struct([.. fields, .. right.Fields.Where(field => left.IndexOfField(field.Name) < 0)]);
    }
}

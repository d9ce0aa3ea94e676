using ActorBroker.Connect;
using ActorBroker.Connect.Data;

namespace ActorBroker.Sql.Language.Types;

/// <summary>The conversions of CAST.</summary>
internal static class SqlCasts
{
    /// <summary>Returns the conversion of non-null values, or null if the cast is not allowed.</summary>
    /// <param name="exact">Whether a conversion to DECIMAL fails instead of rounding.</param>
    public static Func<object, object>? Find(SqlType from, SqlType to, bool exact = false) => (from.Kind, to.Kind) switch
    {
        _ when from == to || from.Kind == SqlTypeKind.Null => value => value,
        (not SqlTypeKind.Bytes, SqlTypeKind.String) => SqlValues.ToText,
        (_, SqlTypeKind.Decimal) when from.IsNumeric || from.Kind == SqlTypeKind.String => value => Fit(ToDecimal(value), to, exact),
        (SqlTypeKind.Int, SqlTypeKind.BigInt) => value => (long)(int)value,
        (SqlTypeKind.Int, SqlTypeKind.Double) => value => (double)(int)value,
        (SqlTypeKind.BigInt, SqlTypeKind.Int) => value => (int)(long)value,
        (SqlTypeKind.BigInt, SqlTypeKind.Double) => value => (double)(long)value,
        (SqlTypeKind.Double, SqlTypeKind.Int) => value => int.CreateSaturating((double)value),
        (SqlTypeKind.Double, SqlTypeKind.BigInt) => value => long.CreateSaturating((double)value),
        (SqlTypeKind.Decimal, SqlTypeKind.Int) => value => (int)JavaNumbers.Truncate(((SqlDecimal)value).ToConnect()),
        (SqlTypeKind.Decimal, SqlTypeKind.BigInt) => value => JavaNumbers.Truncate(((SqlDecimal)value).ToConnect()),
        (SqlTypeKind.Decimal, SqlTypeKind.Double) => value => ((SqlDecimal)value).ToDouble(),
        (SqlTypeKind.String, SqlTypeKind.Boolean) => value => SqlValues.Box(ParseBoolean((string)value) == true),
        (SqlTypeKind.String, SqlTypeKind.Int) => NumberParser(ConnectType.Int32, to),
        (SqlTypeKind.String, SqlTypeKind.BigInt) => NumberParser(ConnectType.Int64, to),
        (SqlTypeKind.String, SqlTypeKind.Double) => NumberParser(ConnectType.Float64, to),
        (SqlTypeKind.String, SqlTypeKind.Date) => value => SqlTimes.ParseDate((string)value),
        (SqlTypeKind.String, SqlTypeKind.Time) => value => SqlTimes.ParseTime((string)value),
        (SqlTypeKind.String, SqlTypeKind.Timestamp) => value => SqlTimes.ParseTimestamp((string)value),
        (SqlTypeKind.Date, SqlTypeKind.Timestamp) => value => ((DateOnly)value).ToDateTime(TimeOnly.MinValue, DateTimeKind.Utc),
        (SqlTypeKind.Timestamp, SqlTypeKind.Date) => value => DateOnly.FromDateTime((DateTime)value),
        (SqlTypeKind.Timestamp, SqlTypeKind.Time) => value => TimeOnly.FromDateTime((DateTime)value),
        (SqlTypeKind.Array, SqlTypeKind.Array) when Find(from.Element, to.Element, exact) is { } cast =>
            value => Array.ConvertAll((object?[])value, item => item is null ? null : cast(item)),
        (SqlTypeKind.Map, SqlTypeKind.Map) when Find(from.Key, to.Key, exact) is { } key && Find(from.Value, to.Value, exact) is { } cast =>
            value => CastMap((SqlMap)value, key, cast),
        (SqlTypeKind.Struct, SqlTypeKind.Struct) => FindStructCast(from, to, exact),
        _ => null,
    };

    /// <summary>Parses a prefix of true, yes, false or no in any case. Returns null for other text.</summary>
    public static bool? ParseBoolean(string text)
    {
        return Abbreviates("true") || Abbreviates("yes") ? true : Abbreviates("false") || Abbreviates("no") ? false : null;

        bool Abbreviates(string word) => text.Trim() is { Length: > 0 } start && word.StartsWith(start, StringComparison.OrdinalIgnoreCase);
    }

    public static SqlDecimal ToDecimal(object value) => value switch
    {
        int number => new(number, 0),
        long number => new(number, 0),
        double number => SqlDecimal.From(number),
        string text => SqlDecimal.Parse(text.AsSpan().Trim()),
        _ => (SqlDecimal)value,
    };

    private static SqlDecimal Fit(SqlDecimal value, SqlType type, bool exact)
    {
        var result = value.Fit(type);
        return !exact || result == value ? result : throw new SqlValueException($"The value has more decimals than {type}. Use CAST.");
    }

    private static Func<object, object> NumberParser(ConnectType format, SqlType type) =>
        value => JavaNumbers.TryParse(((string)value).Trim(), format) ?? throw new SqlValueException($"The text is not a valid {type}.");

    private static SqlMap CastMap(SqlMap map, Func<object, object> castKey, Func<object, object> castValue)
    {
        var result = new SqlMap(map.Count);
        foreach (var (key, value) in map)
        {
            result[castKey(key)] = value is null ? null : castValue(value);
        }

        return result;
    }

    private static Func<object, object>? FindStructCast(SqlType from, SqlType to, bool exact)
    {
        var sources = to.Fields.Select(field => from.IndexOfField(field.Name)).ToArray();
        var casts = sources.Zip(to.Fields, (i, field) => Find(i < 0 ? SqlType.Null : from.Fields[i].Type, field.Type, exact)).ToArray();
        return casts.Any(cast => cast is null) ? null : value =>
        {
            var values = ((SqlStruct)value).Values;
            return new SqlStruct(to, [.. sources.Zip(casts, (i, cast) => i >= 0 && values[i] is { } item ? cast!(item) : null)]);
        };
    }
}

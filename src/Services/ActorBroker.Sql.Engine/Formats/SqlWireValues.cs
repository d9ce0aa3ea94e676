using System.Globalization;
using ActorBroker.Connect;
using ActorBroker.Connect.Data;
using ActorBroker.Sql.Language.Types;

namespace ActorBroker.Sql.Engine.Formats;

/// <summary>Converts between SQL's scalars and the numbers and text in records. Failures are <see cref="FormatException"/>.</summary>
internal static class SqlWireValues
{
    public static FormatException Mismatch(SqlType type) => new($"The value is not a valid {type}.");

    /// <summary>Returns an integer, the days of a DATE, or the milliseconds of a TIME or TIMESTAMP. Other values give null.</summary>
    public static long? ToInteger(object value) => value switch
    {
        int number => number,
        long number => number,
        DateTime timestamp => SqlTimes.ToMillis(timestamp),
        DateOnly date => SqlTimes.ToDays(date),
        TimeOnly time => SqlTimes.ToMillis(time),
        _ => null,
    };

    public static string Format(object value) => ToInteger(value)?.ToString(CultureInfo.InvariantCulture) ?? SqlValues.ToText(value);

    public static object FromInteger(long number, SqlType type) => type.Kind switch
    {
        SqlTypeKind.BigInt => number,
        SqlTypeKind.Int => number == (int)number ? (int)number : throw new FormatException("The number exceeds INTEGER. Use BIGINT."),
        SqlTypeKind.Double => (double)number,
        SqlTypeKind.Decimal => Fit(new(number, 0), type),
        SqlTypeKind.Timestamp => Guard(number, SqlTimes.TimestampFromMillis),
        SqlTypeKind.Date => Guard(number, SqlTimes.DateFromDays),
        SqlTypeKind.Time => Guard(number, SqlTimes.TimeFromMillis),
        _ => throw Mismatch(type),
    };

    /// <summary>Returns a decimal with the type's scale. It is never rounded.</summary>
    public static SqlDecimal Fit(SqlDecimal number, SqlType type) => Guard(type, number.Fit) is var fitted && fitted == number
        ? fitted
        : throw new FormatException($"The number does not fit {type} without rounding. Use a higher scale.");

    public static object Parse(string text, SqlType type) => type.Kind switch
    {
        SqlTypeKind.String => text,
        SqlTypeKind.Boolean when bool.TryParse(text, out var flag) => SqlValues.Box(flag),
        SqlTypeKind.Bytes => Convert.FromBase64String(text),
        SqlTypeKind.Double => JavaNumbers.TryParse(text, ConnectType.Float64) ?? throw Mismatch(type),
        SqlTypeKind.Decimal => ParseNumber(text.Trim(), type, isExact: true),
        _ when long.TryParse(text, CultureInfo.InvariantCulture, out var number) => FromInteger(number, type),
        SqlTypeKind.Timestamp => Guard(text, SqlTimes.ParseTimestamp),
        SqlTypeKind.Date => Guard(text, SqlTimes.ParseDate),
        SqlTypeKind.Time => Guard(text, SqlTimes.ParseTime),
        _ => throw Mismatch(type),
    };

    /// <param name="isExact">Whether a fraction in an integer is an error. Otherwise it is truncated.</param>
    public static object ParseNumber(string text, SqlType type, bool isExact)
    {
        var number = SqlDecimal.TryParse(text, out var parsed) ? parsed : throw Mismatch(type);
        if (type.Kind == SqlTypeKind.Decimal)
        {
            return Fit(number, type);
        }

        var whole = number.Rescale(0, MidpointRounding.ToZero);
        return whole.Unscaled.GetBitLength() < 64 && (!isExact || whole == number)
            ? FromInteger((long)whole.Unscaled, type)
            : throw Mismatch(type);
    }

    private static TResult Guard<T, TResult>(T value, Func<T, TResult> convert)
    {
        try
        {
            return convert(value);
        }
        catch (SqlValueException error)
        {
            throw new FormatException(error.Message, error);
        }
    }
}

using System.Globalization;

namespace ActorBroker.Connect.Data.Debezium;

/// <summary>Reads the values of Kafka's and Debezium's logical types. Every sink uses it, so that all read a value alike.</summary>
internal static class LogicalTypes
{
    /// <summary>The scale that the JDBC source, like Confluent's, gives a NUMERIC that declares no precision.</summary>
    public const int UndeclaredScale = 127;

    // Debezium writes an infinite date or timestamp as a number at or near the end of its type's range.
    private const long InfiniteTimestamp = 9_223_372_036_825_200_000;
    private const int InfiniteDays = 2_146_033_979;

    /// <summary>Returns the kind of a schema. A name on a type that it does not belong to, as after a cast, has no meaning.</summary>
    public static LogicalKind KindOf(ConnectSchema? schema) => schema?.Name is null ? LogicalKind.None : schema.LogicalType switch
    {
        ConnectLogicalType.Decimal => LogicalKind.Decimal,
        ConnectLogicalType.Date => LogicalKind.Date,
        ConnectLogicalType.Time => LogicalKind.Time,
        ConnectLogicalType.Timestamp => LogicalKind.Instant,
        _ => schema.Type switch
        {
            ConnectType.Int32 or ConnectType.Int64 => KindOfInteger(schema.Name),
            ConnectType.String => KindOfText(schema.Name),
            ConnectType.Struct => KindOfStruct(schema.Name),
            ConnectType.Bytes when schema.Name == DebeziumNames.Bits => LogicalKind.Bits,
            _ => LogicalKind.None,
        },
    };

    /// <summary>Returns whether the kind is a date or a timestamp.</summary>
    public static bool HasDate(this LogicalKind kind) => kind is LogicalKind.Date or LogicalKind.LocalTimestamp or LogicalKind.Instant;

    /// <summary>
    /// Returns the microseconds since 1970 of a date or timestamp, those since midnight of a time (in UTC if it is zoned), or the
    /// length of a duration. Nanoseconds are rounded down. See <see cref="EpochMicros.IsInfinite"/> for the infinities.
    /// </summary>
    /// <exception cref="ConnectDataException">The value is not of such a kind.</exception>
    public static long ToMicros(ConnectSchema schema, object value) => (value, KindOf(schema)) switch
    {
        (ConnectInstant instant, _) => EpochMicros.Multiply(instant.Milliseconds, 1000),
        (int number, _) => IntegerToMicros(schema, number),
        (long number, _) => IntegerToMicros(schema, number),
        (string text, LogicalKind.Time or LogicalKind.ZonedTime) when EpochMicros.TryParseTime(text, out var micros) => micros,
        (string text, var kind) when kind.HasDate() && EpochMicros.TryParse(text, out var micros, out _) => micros,
        _ => throw NotTemporal(schema),
    };

    /// <summary>Returns the microseconds of a number in a unit that a setting names, such as <c>days</c>.</summary>
    public static long UnitToMicros(long number, string unit) => Infinity(number) ?? unit switch
    {
        "days" => EpochMicros.Multiply(number, EpochMicros.Day),
        "seconds" => EpochMicros.Multiply(number, EpochMicros.Second),
        "microseconds" => number,
        "nanoseconds" => EpochMicros.FloorDivide(number, 1000),
        _ => EpochMicros.Multiply(number, 1000),
    };

    /// <summary>Returns the days since 1970 of a date or timestamp. The infinities are ±<see cref="int.MaxValue"/>.</summary>
    /// <exception cref="ConnectDataException">The value is not of such a kind.</exception>
    public static int ToDays(ConnectSchema schema, object value)
    {
        var days = (value, KindOf(schema)) switch
        {
            (int number, LogicalKind.Date) => number,
            (long number, LogicalKind.Date) => number,
            (ConnectInstant instant, LogicalKind.Date) => instant.Days,
            (_, var kind) when kind.HasDate() && ToMicros(schema, value) is var micros =>
                EpochMicros.IsInfinite(micros) ? micros : EpochMicros.FloorDivide(micros, EpochMicros.Day),
            _ => throw NotTemporal(schema),
        };
        return days >= InfiniteDays ? int.MaxValue : days <= -InfiniteDays ? -int.MaxValue : (int)days;
    }

    /// <summary>Returns the number in a value of either decimal kind.</summary>
    /// <exception cref="ConnectDataException">The value is not a decimal.</exception>
    public static ConnectDecimal ToDecimal(object value) => value switch
    {
        ConnectDecimal number => number,
        ConnectStruct { Values: [int scale, byte[] unscaled] } => ConnectDecimal.FromBytes(unscaled, scale),
        _ => throw new ConnectDataException($"Expected a decimal, but found {ConnectValues.Describe(value)}."),
    };

    /// <summary>
    /// Returns the precision and scale of a column of at most <paramref name="maxPrecision"/> digits that holds a Decimal's values, or
    /// null if there is none: the schema declares more digits, or its scale leaves none before the point. Write such values as text.
    /// </summary>
    public static (int Precision, int Scale)? FixedDecimal(ConnectSchema schema, int maxPrecision = 38)
    {
        var scale = schema.Scale;
        var isDeclared = int.TryParse(schema.GetParameter("connect.decimal.precision"), CultureInfo.InvariantCulture, out var precision)
            && precision > 0;
        if (!isDeclared)
        {
            return scale < maxPrecision ? (maxPrecision, Math.Max(scale, 0)) : null;
        }

        // PostgreSQL allows a scale that is negative or exceeds the precision.
        var digits = scale < 0 ? (long)precision - scale : Math.Max(precision, scale);
        return digits <= maxPrecision ? ((int)digits, Math.Max(scale, 0)) : null;
    }

    /// <summary>
    /// Returns a value of either decimal kind without an exponent. The padding of <see cref="UndeclaredScale"/> is
    /// removed.
    /// </summary>
    public static string ToDecimalText(object value)
    {
        var number = ToDecimal(value);
        return number.Scale == UndeclaredScale ? number.ToPlainString().TrimEnd('0').TrimEnd('.') : number.ToPlainString();
    }

    private static long IntegerToMicros(ConnectSchema schema, long number) => schema.Name switch
    {
        DebeziumNames.Date => EpochMicros.Multiply(number, EpochMicros.Day),
        DebeziumNames.Time or DebeziumNames.Timestamp => EpochMicros.Multiply(number, 1000),
        DebeziumNames.MicroTime or DebeziumNames.MicroTimestamp or DebeziumNames.MicroDuration => Infinity(number) ?? number,
        DebeziumNames.NanoTime or DebeziumNames.NanoTimestamp or DebeziumNames.NanoDuration =>
            Infinity(number) ?? EpochMicros.FloorDivide(number, 1000),
        _ => throw NotTemporal(schema),
    };

    private static long? Infinity(long number) =>
        number >= InfiniteTimestamp ? long.MaxValue : number <= -InfiniteTimestamp ? long.MinValue : null;

    private static ConnectDataException NotTemporal(ConnectSchema schema) =>
        new($"The value is not a valid date or time of type {schema}.");

    private static LogicalKind KindOfInteger(string name) => name switch
    {
        DebeziumNames.Date => LogicalKind.Date,
        DebeziumNames.Time or DebeziumNames.MicroTime or DebeziumNames.NanoTime => LogicalKind.Time,
        DebeziumNames.Timestamp or DebeziumNames.MicroTimestamp or DebeziumNames.NanoTimestamp => LogicalKind.LocalTimestamp,
        DebeziumNames.MicroDuration or DebeziumNames.NanoDuration => LogicalKind.Duration,
        DebeziumNames.Year => LogicalKind.Year,
        _ => LogicalKind.None,
    };

    // The Iso types end in Z although they have no zone.
    private static LogicalKind KindOfText(string name) => name switch
    {
        DebeziumNames.IsoDate => LogicalKind.Date,
        DebeziumNames.IsoTime => LogicalKind.Time,
        DebeziumNames.IsoTimestamp => LogicalKind.LocalTimestamp,
        DebeziumNames.ZonedTime => LogicalKind.ZonedTime,
        DebeziumNames.ZonedTimestamp => LogicalKind.Instant,
        DebeziumNames.Interval => LogicalKind.Interval,
        DebeziumNames.Uuid => LogicalKind.Uuid,
        DebeziumNames.Json => LogicalKind.Json,
        DebeziumNames.Xml => LogicalKind.Xml,
        DebeziumNames.Enum => LogicalKind.Enum,
        DebeziumNames.EnumSet => LogicalKind.EnumSet,
        _ => LogicalKind.None,
    };

    private static LogicalKind KindOfStruct(string name) => name switch
    {
        // Protobuf keeps only the last part of a struct's name.
        DebeziumNames.VariableScaleDecimal or "VariableScaleDecimal" => LogicalKind.VariableDecimal,
        DebeziumNames.Point => LogicalKind.Point,
        DebeziumNames.Circle => LogicalKind.Circle,
        DebeziumNames.Line => LogicalKind.Line,
        DebeziumNames.Geometry or DebeziumNames.Geography => LogicalKind.Geometry,
        _ => LogicalKind.None,
    };
}

using System.Globalization;

namespace ActorBroker.Queues.Messages;

/// <summary>How each protocol carries the values of one type. A function returns null for a value that it leaves alone.</summary>
internal sealed record TypeConversion(string Amqp10, string Amqp091, string Stomp, string Rule = "")
{
    public Func<object, object?>? ToAmqp091 { get; init; }

    public Func<object, object?>? ToAmqp10 { get; init; }
}

/// <summary>Converts the values of headers between the protocols. The manual's table of types is generated from it.</summary>
internal static class FieldConversions
{
    /// <summary>The start of the year 1 and the end of the year 9999, beyond which .NET and Python have no times.</summary>
    public const long MinTimeMs = -62_135_596_800_000, MaxTimeMs = 253_402_300_799_999;

    private const int MaxDecimalScale = 28;

    public static IReadOnlyList<TypeConversion> Types { get; } =
    [
        new("string", "string", "text", "Bytes that are not UTF-8 are binary in AMQP 1.0."),
        new("binary", "byte array", "the bytes"),
        new("boolean", "boolean", "`true` or `false`"),
        new("byte, short, int, long, ubyte, ushort, uint, float, double", "the same type", "digits"),
        new("null", "void", "left out"),
        new("ulong", "long", "digits", "A number beyond a long is a string in AMQP 0-9-1.")
        {
            ToAmqp091 = static value => (value as TypedText)?.Unwrap() is ulong number and <= long.MaxValue ? (long)number : null,
        },
        new(
            "timestamp", "timestamp, in seconds", "seconds, or ISO 8601 from AMQP 1.0",
            "Seconds beyond the year 9999 are a long in AMQP 1.0.")
        {
            ToAmqp091 = static value => (value as TypedText)?.Unwrap() is DateTime time
                ? new FieldTimestamp(new DateTimeOffset(time).ToUnixTimeSeconds())
                : null,
            ToAmqp10 = static value => value is FieldTimestamp time && !IsTime(time.Seconds) ? time.Seconds : null,
        },
        new("decimal128", "decimal", "digits", "With more than 28 decimal places, it is a double in AMQP 1.0.")
        {
            ToAmqp10 = static value => value is FieldDecimal { Scale: > MaxDecimalScale } number
                ? number.Value / Math.Pow(10, number.Scale)
                : null,
        },
        new("list, array", "array", "JSON")
        {
            ToAmqp091 = static value => value is object?[] items ? Array.ConvertAll(items, ToAmqp091) : null,
            ToAmqp10 = static value => value is object?[] items ? Array.ConvertAll(items, ToAmqp10) : null,
        },
        new("map", "table", "JSON", "Its keys must be text. An annotation's map has symbols as keys.")
        {
            ToAmqp091 = static value => value is FieldTable table ? Convert(table, ToAmqp091) : null,
            ToAmqp10 = static value => value is FieldTable table ? Convert(table, ToAmqp10) : null,
        },
        new("symbol, uuid, char, decimal128", "string", "text", "Only AMQP 1.0's senders have these types."),
        new("any other type", "string", "text", "The text is the value's encoding in Base64.")
        {
            ToAmqp091 = static value => (value as TypedText)?.Text,
        },
    ];

    /// <summary>Returns whether all clients can represent a time in seconds since 1970.</summary>
    public static bool IsTime(long seconds) => seconds is >= MinTimeMs / 1000 and <= MaxTimeMs / 1000;

    public static object? ToAmqp091(object? value) => HasAmqp10Type(value) ? Apply(value!, static type => type.ToAmqp091) : value;

    /// <summary>Returns properties whose headers have only the types of AMQP 0-9-1; the same instance if they already have.</summary>
    public static MessageProperties ToAmqp091(MessageProperties properties) =>
        HasAmqp10Type(properties.Headers) ? properties with { Headers = Convert(properties.Headers!, ToAmqp091) } : properties;

    public static object? ToAmqp10(object? value) =>
        value is object?[] or FieldTimestamp or FieldDecimal or FieldTable ? Apply(value, static type => type.ToAmqp10) : value;

    /// <summary>Returns the text of a STOMP header; null for a value without one.</summary>
    public static string? ToText(object? value) => value switch
    {
        null or string => (string?)value,
        TypedText typed => typed.Text,
        bool flag => flag ? "true" : "false",
        byte[] bytes => RawText.Decode(bytes),
        FieldTimestamp time => ToText(time.Seconds),
        IFormattable number => number.ToString(null, CultureInfo.InvariantCulture),
        _ => RawText.Decode(FieldJson.Write(value, FieldJson.WriteValue)),
    };

    private static object Apply(object value, Func<TypeConversion, Func<object, object?>?> direction) =>
        Types.Select(type => direction(type)?.Invoke(value)).FirstOrDefault(static result => result is not null) ?? value;

    private static FieldTable Convert(FieldTable table, Func<object?, object?> convert) =>
        new([.. table.Fields.Select(field => KeyValuePair.Create(field.Key, convert(field.Value)))]);

    private static bool HasAmqp10Type(object? value)
    {
        if (value is not FieldTable table)
        {
            return value is TypedText || (value is object?[] items && Array.Exists(items, HasAmqp10Type));
        }

        for (var index = 0; index < table.Count; index++)
        {
            if (HasAmqp10Type(table.Fields[index].Value))
            {
                return true;
            }
        }

        return false;
    }
}

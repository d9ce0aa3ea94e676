using System.Collections.Frozen;
using System.Globalization;

namespace ActorBroker.Queues.Messages;

/// <summary>A field value of a type that only AMQP 1.0 has. Other protocols see its text.</summary>
/// <param name="Type">One of <see cref="Types"/>. See docs/formats/queues.md.</param>
internal sealed record TypedText(string Type, string Text)
{
    /// <summary>The type of a symbol, which is ASCII text.</summary>
    public const string Symbol = "symbol";

    /// <summary>The type of any value without another form. The text is its AMQP 1.0 encoding in Base64.</summary>
    public const string Encoded = "amqp";

    private const string DateTimeFormat = "yyyy-MM-dd'T'HH:mm:ss.fff'Z'";

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static FrozenSet<string> Types { get; } =
        [Symbol, Encoded, "uint64", "uuid", "char", "decimal128", "datetime", "datetime-offset", "timespan", "uri"];

    /// <summary>Returns a .NET value as a field value. One that is a field value already is returned unchanged.</summary>
    public static object? Wrap(object? value) => value switch
    {
        ulong number => new TypedText("uint64", number.ToString(Invariant)),
        Guid id => new TypedText("uuid", id.ToString()),
        char letter => new TypedText("char", letter.ToString()),
        decimal number => new TypedText("decimal128", number.ToString(Invariant)),
        DateTime time => new TypedText(
            "datetime", (time.Kind == DateTimeKind.Local ? time.ToUniversalTime() : time).ToString(DateTimeFormat, Invariant)),
        DateTimeOffset time => new TypedText("datetime-offset", time.ToString("O", Invariant)),
        TimeSpan span => new TypedText("timespan", span.ToString("c", Invariant)),
        Uri uri => new TypedText("uri", uri.OriginalString),
        _ => value,
    };

    /// <summary>Returns the .NET value. For a symbol, an encoded value, or text that does not fit its type, that is the text.</summary>
    public object Unwrap() => Type switch
    {
        "uint64" when ulong.TryParse(Text, Invariant, out var number) => number,
        "uuid" when Guid.TryParse(Text, out var id) => id,
        "char" when Text is [var letter] => letter,
        "decimal128" when decimal.TryParse(Text, Invariant, out var number) => number,
        "datetime" when DateTime.TryParseExact(Text, DateTimeFormat, Invariant, DateTimeStyles.AdjustToUniversal, out var time) =>
            DateTime.SpecifyKind(time, DateTimeKind.Utc),
        "datetime-offset" when DateTimeOffset.TryParseExact(Text, "O", Invariant, DateTimeStyles.None, out var time) => time,
        "timespan" when TimeSpan.TryParseExact(Text, "c", Invariant, out var span) => span,
        "uri" when Uri.TryCreate(Text, UriKind.RelativeOrAbsolute, out var uri) => uri,
        _ => Text,
    };
}

using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Connect.Data.Debezium;

namespace ActorBroker.Connect.Data.Evolution;

/// <summary>
/// Gives each value one text, whatever its type's width, unit or encoding, so that a widened value still equals its original. The
/// integer 5 and the decimal 5.00 are <c>5</c>, true is <c>1</c>, a date and its midnight are <c>2024-05-06</c>, and bytes are base64.
/// </summary>
internal static partial class CanonicalText
{
    private const int MaxPlainScale = 20_000;

    private static readonly JsonDocumentOptions Deep = new() { MaxDepth = 256 };

    /// <summary>Returns a value's text. The value may also have the form that JSON without schemas gives the schema's type.</summary>
    public static string? Of(ConnectSchema? schema, object? value) => (LogicalTypes.KindOf(schema), value) switch
    {
        (_, null) => null,
        (LogicalKind.None, string text) => text,
        (LogicalKind.Json, string text) => OfJson(text),
        (LogicalKind.Decimal, string { Length: > 0 } text) when Base64.IsValid(text) => OfUnscaled(text, schema!.Scale),
        (LogicalKind.VariableDecimal, ConnectStruct) => OfNumber(value),
        (LogicalKind.VariableDecimal, ConnectMap map) when map["value"] is string text && map["scale"] is long scale =>
            OfUnscaled(text, (int)scale),
        (LogicalKind.Date or LogicalKind.LocalTimestamp or LogicalKind.Instant, _) when MicrosOf(schema!, value) is { } micros =>
            OfTimestamp(micros),
        (LogicalKind.Time or LogicalKind.ZonedTime or LogicalKind.Duration, _) when MicrosOf(schema!, value) is { } micros =>
            EpochMicros.ToTimeText(Math.Max(micros, -long.MaxValue)),
        (_, ConnectInstant instant) => OfTimestamp(EpochMicros.Multiply(instant.Milliseconds, 1000)),
        (LogicalKind.Bits, string text) when Base64.IsValid(text) => Of(schema, Convert.FromBase64String(text)),
        (_, string text) => text,
        (LogicalKind.Bits, byte[] bits) => Convert.ToBase64String(bits.AsSpan().TrimEnd((byte)0)),
        (_, byte[] bytes) => Convert.ToBase64String(bytes),
        (_, ConnectStruct row) => OfMembers(row.Schema.Fields.Select((field, index) => (field.Name, Of(field.Schema, row.Values[index])))),
        (_, ConnectMap map) =>
            OfMembers(map.Select(one => (Of(schema?.KeySchema, one.Key) ?? "", Of(MemberSchema(schema, one.Key), one.Value)))),
        (_, IReadOnlyList<object?> items) => $"[{string.Join(',', items.Select(item => Delimit(Of(schema?.ValueSchema, item))))}]",
        // A database widens a float by its bits, not by its text.
        (_, float number) => OfNumber((double)number),
        (_, double number) when schema?.Type == ConnectType.Float32 => OfNumber((double)(float)number),
        _ => OfNumber(value),
    };

    /// <summary>Returns the shortest text of a boolean or a number, without an exponent.</summary>
    public static string OfNumber(object value) => value switch
    {
        bool flag => flag ? "1" : "0",
        sbyte or short or int or long => ((IFormattable)value).ToString(null, CultureInfo.InvariantCulture),
        IFormattable real => OfDigits(real.ToString(null, CultureInfo.InvariantCulture)),
        _ => OfDigits(LogicalTypes.ToDecimal(value).ToString()),
    };

    /// <summary>Removes the exponent and the fraction's trailing zeros from a number's text.</summary>
    public static string OfDigits(string text)
    {
        if (text.AsSpan().ContainsAny('e', 'E'))
        {
            return ConnectDecimal.TryParse(text, out var number) && Math.Abs((long)number.Scale) <= MaxPlainScale
                ? OfDigits(number.ToPlainString())
                : text;
        }

        var trimmed = text.Contains('.') ? text.TrimEnd('0').TrimEnd('.') : text;
        return trimmed == "-0" ? "0" : trimmed;
    }

    public static string OfTimestamp(long micros) =>
        EpochMicros.ToDateText(micros, micros % EpochMicros.Day == 0 ? "" : EpochMicros.SqlTimePattern);

    /// <summary>Returns JSON without white space and with sorted members. Other text is returned as it is.</summary>
    public static string OfJson(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Deep);
            return OfJson(document.RootElement);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException or ArgumentException)
        {
            return text;
        }
    }

    /// <summary>Returns the schema of a member of a JSON object, which stands for a struct or a map.</summary>
    public static ConnectSchema? MemberSchema(ConnectSchema? schema, object? name) =>
        name is string text && schema?.IndexOf(text) is >= 0 and var index ? schema.Fields[index].Schema : schema?.ValueSchema;

    private static string OfJson(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => "{" + string.Join(',', json.EnumerateObject().Reverse().DistinctBy(static one => one.Name)
            .Select(static one => $"\"{JsonEncodedText.Encode(one.Name)}\":{OfJson(one.Value)}").Order(StringComparer.Ordinal)) + "}",
        JsonValueKind.Array => $"[{string.Join(',', json.EnumerateArray().Select(OfJson))}]",
        JsonValueKind.String => $"\"{JsonEncodedText.Encode(TrimFraction(json.GetString()!))}\"",
        JsonValueKind.Number => OfJsonNumber(OfDigits(json.GetRawText())),
        _ => json.GetRawText(),
    };

    // MySQL's stream has all digits of a double's binary fraction, and its snapshot the fewest that identify it.
    private static string OfJsonNumber(string digits) =>
        digits.Length > 17 && double.TryParse(digits, CultureInfo.InvariantCulture, out var number) && Math.Abs(number) is < 1e15 or > 1e20
        && OfDigits(number.ToString("E800", CultureInfo.InvariantCulture)) == digits ? OfNumber(number) : digits;

    // Its snapshot also pads the fraction of a time within JSON to six digits.
    private static string TrimFraction(string text) => PaddedTime().IsMatch(text) ? text.TrimEnd('0').TrimEnd('.') : text;

    [GeneratedRegex(@"^(\d{4}-\d\d-\d\d |-?\d?)\d\d:\d\d:\d\d\.\d{5}0\z")]
    private static partial Regex PaddedTime();

    private static string OfUnscaled(string base64, int scale) =>
        OfNumber(ConnectDecimal.FromBytes(Convert.FromBase64String(base64), scale));

    private static long? MicrosOf(ConnectSchema schema, object value) => value switch
    {
        string text => EpochMicros.TryParse(text, out var micros, out _) || EpochMicros.TryParseTime(text, out micros) ? micros : null,
        long number when schema.LogicalType != ConnectLogicalType.None =>
            EpochMicros.Multiply(number, schema.LogicalType == ConnectLogicalType.Date ? EpochMicros.Day : 1000),
        ConnectInstant or int or long when schema.Type != ConnectType.String => LogicalTypes.ToMicros(schema, value),
        _ => null,
    };

    /// <summary>A null member equals a missing one, as in a struct that has gained a field.</summary>
    private static string OfMembers(IEnumerable<(string Name, string? Text)> members) =>
        "{" + string.Join(',', members.Where(static one => one.Text is not null)
            .Select(static one => Delimit(one.Name) + Delimit(one.Text)).Order(StringComparer.Ordinal)) + "}";

    private static string Delimit(string? text) => text is null ? "-" : $"{text.Length}:{text}";
}

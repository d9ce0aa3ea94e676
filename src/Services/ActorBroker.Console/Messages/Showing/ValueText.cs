using System.Globalization;
using System.Numerics;
using System.Text;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Messages.Filters;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Makes text of the bytes of keys, values and headers, whatever they are.</summary>
internal static class ValueText
{
    /// <summary>More of a value is not shown; it can be downloaded.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>Larger whole numbers of eight bytes are most likely something else.</summary>
    private const long MaxLikelyNumber = 1L << 53;

    /// <summary>Tries what is most likely first. Damaged values become text with replacements, or hexadecimal digits.</summary>
    /// <param name="format">One of <see cref="ValueFormats"/>. What does not fit it is shown as if it were <see cref="ValueFormats.Auto"/>.</param>
    /// <param name="schema">What the registry says of the schema that the value names; null when there is none or nobody knows it.</param>
    public static Shown Show(ReadOnlySpan<byte> bytes, string format, DisplaySchema? schema = null) => format switch
    {
        ValueFormats.Text => Text(bytes),
        ValueFormats.Hex => Hex(bytes),
        ValueFormats.Json => Json(bytes),
        ValueFormats.Number => Number(bytes, likelyOnly: false),
        ValueFormats.MessagePack => MessagePack(bytes),
        ValueFormats.Avro or ValueFormats.Protobuf => Registered(bytes, schema) ?? (format == ValueFormats.Protobuf ? Protobuf(bytes) : null),
        _ => null,
    } ?? Registered(bytes, schema) ?? Auto(bytes);

    /// <summary>Whether these bytes are text that people can read.</summary>
    public static bool IsReadable(ReadOnlySpan<byte> bytes) => PayloadBytes.IsText(Window(bytes));

    /// <summary>The id of the schema that registries' serializers write before a value: a zero and four bytes.</summary>
    private static int? SchemaId(ReadOnlySpan<byte> bytes) =>
        bytes.Length > ConfluentFraming.IdPrefixBytes && ConfluentFraming.ReadId(bytes) is > 0 and var id ? id : null;

    private static Shown Auto(ReadOnlySpan<byte> bytes)
    {
        if (IsReadable(bytes))
        {
            return (RecordJson.MayBeStructure(bytes) ? Json(bytes) : null) ?? Text(bytes);
        }

        return Json(bytes) ?? MessagePack(bytes) ?? Number(bytes, likelyOnly: true) ?? Hex(bytes);
    }

    /// <summary>The first bytes, not ending within a character.</summary>
    private static ReadOnlySpan<byte> Window(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= MaxBytes)
        {
            return bytes;
        }

        var end = MaxBytes;
        while (end > MaxBytes - 4 && (bytes[end] & 0xc0) == 0x80)
        {
            end--;
        }

        return bytes[..end];
    }

    private static Shown Text(ReadOnlySpan<byte> bytes) => new(ValueFormats.Text, Encoding.UTF8.GetString(Window(bytes)), bytes.Length, bytes.Length > MaxBytes);

    private static Shown Hex(ReadOnlySpan<byte> bytes) => new(
        ValueFormats.Hex, Convert.ToHexStringLower(bytes[..Math.Min(bytes.Length, MaxBytes / 2)]), bytes.Length, bytes.Length > MaxBytes / 2, Named(bytes));

    private static string? Named(ReadOnlySpan<byte> bytes) => SchemaId(bytes) is { } id ? $"id {id}" : null;

    private static Shown? Json(ReadOnlySpan<byte> bytes)
    {
        var text = RecordJson.WithoutPrefix(bytes);
        var window = Window(text);
        return RecordJson.MayBeStructure(text) && JsonText.TryIndent(window, window.Length == text.Length, out var cut) is { } indented
            ? new Shown(ValueFormats.Json, indented, bytes.Length, cut, text.Length < bytes.Length ? Named(bytes) : null)
            : null;
    }

    /// <summary>Whole numbers as Kafka's serializers write them, the largest byte first.</summary>
    private static Shown? Number(ReadOnlySpan<byte> bytes, bool likelyOnly)
    {
        if (bytes.Length is not (1 or 2 or 4 or 8) || (likelyOnly && bytes.Length < 4))
        {
            return null;
        }

        var number = (long)new BigInteger(bytes, isUnsigned: false, isBigEndian: true);
        return likelyOnly && number is > MaxLikelyNumber or < -MaxLikelyNumber ? null
            : new Shown(ValueFormats.Number, number.ToString(CultureInfo.InvariantCulture), bytes.Length, false);
    }

    private static Shown? MessagePack(ReadOnlySpan<byte> bytes) => MessagePackDecoder.StartsWithContainer(bytes)
        ? Structure(ValueFormats.MessagePack, bytes, static payload => MessagePackDecoder.Preview(payload, MaxBytes))
        : null;

    private static Shown? Protobuf(ReadOnlySpan<byte> bytes) =>
        Structure(ValueFormats.Protobuf, bytes, static payload => ProtobufSchema.Preview(null, payload, MaxBytes));

    private static Shown? Registered(ReadOnlySpan<byte> bytes, DisplaySchema? schema) =>
        schema?.Format == ValueFormats.Json && Json(bytes) is { } json ? json with { Schema = schema.Name }
        : schema?.Preview(bytes.ToArray(), MaxBytes, roundTrips: true) is { } preview
            ? new Shown(schema.Format, preview.Text, bytes.Length, preview.Truncated, schema.Name)
        : null;

    /// <returns>Null when the bytes are something else.</returns>
    private static Shown? Structure(string format, ReadOnlySpan<byte> bytes, Func<byte[], JsonPreview> decode)
    {
        try
        {
            var preview = decode(bytes.ToArray());
            return new Shown(format, preview.Text, bytes.Length, preview.Truncated);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace ActorBroker.Connect.Data;

/// <summary>Accepts what Kafka's JSON parser accepts beyond RFC 8259: a BOM, UTF-16, leading zeros and lone surrogates.</summary>
internal static class JacksonInput
{
    private const int MaxDepth = 1000;
    private const int MaxNumberLength = 1000;

    /// <summary>Returns a reader on the first token, which is None for blank input. Text after the value is never read.</summary>
    public static Utf8JsonReader Open(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth, AllowMultipleValues = true });
        reader.Read();
        return reader;
    }

    /// <summary>Rewrites input that failed to parse, for a second attempt.</summary>
    /// <exception cref="ConnectDataException">The input is invalid for another reason.</exception>
    public static byte[] Repair(ReadOnlySpan<byte> json, JsonException error)
    {
        var encoding = json switch
        {
            [0xFE, 0xFF, ..] or [0, not 0, ..] => Encoding.BigEndianUnicode,
            [0xFF, 0xFE, ..] or [not 0, 0, ..] => Encoding.Unicode,
            _ => null,
        };
        var utf8 = encoding is null ? json : Encoding.UTF8.GetBytes(encoding.GetString(json));
        var repaired = DropLeadingZeros(utf8.StartsWith("\uFEFF"u8) ? utf8[3..] : utf8);
        try
        {
            Open(repaired).Skip();
            return repaired;
        }
        catch (JsonException)
        {
            // The parser's own message would put part of the record in the log.
            var advice = json is [0, _, _, _, _, ..]
                ? " It may start with a schema id: try the Avro, Protobuf or JSON Schema converter."
                : "";
            throw new ConnectDataException(
                $"The data is not valid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}.{advice}");
        }
    }

    public static string ReadString(ref Utf8JsonReader reader)
    {
        try
        {
            return reader.GetString()!;
        }
        catch (InvalidOperationException)
        {
            return Utf8.IsValid(reader.ValueSpan)
                ? Regex.Unescape(Encoding.UTF8.GetString(reader.ValueSpan))
                : throw new ConnectDataException("A JSON string is not valid UTF-8.");
        }
    }

    public static ConnectDecimal ReadDecimal(ref Utf8JsonReader reader) => reader.ValueSpan.Length <= MaxNumberLength
        ? ConnectDecimal.Parse(Encoding.ASCII.GetString(reader.ValueSpan))
        : throw new ConnectDataException($"A JSON number is longer than {MaxNumberLength} characters.");

    public static byte[] ReadBytes(ref Utf8JsonReader reader)
    {
        if (!reader.ValueIsEscaped && reader.TryGetBytesFromBase64(out var bytes))
        {
            return bytes;
        }

        bytes = new byte[reader.ValueSpan.Length];
        return Convert.TryFromBase64String(ReadString(ref reader), bytes, out var length)
            ? bytes[..length]
            : throw new ConnectDataException("A JSON string that holds bytes or a Decimal is not padded base64.");
    }

    private static byte[] DropLeadingZeros(ReadOnlySpan<byte> json)
    {
        var result = new List<byte>(json.Length);
        var (isInString, isEscaped) = (false, false);
        for (var i = 0; i < json.Length; i++)
        {
            if (isInString || json[i..] is not [(byte)'0', >= (byte)'0' and <= (byte)'9', ..]
                || result is [.., (byte)'.' or (>= (byte)'0' and <= (byte)'9')])
            {
                result.Add(json[i]);
            }

            isInString ^= json[i] == '"' && !isEscaped;
            isEscaped = json[i] == '\\' && !isEscaped;
        }

        return [.. result];
    }
}

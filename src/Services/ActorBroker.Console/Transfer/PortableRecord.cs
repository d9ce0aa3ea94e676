using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Model.Text;
using ActorBroker.Records;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Transfer;

/// <summary>A record without a topic, and the field rules that both file formats share (docs/formats/record-export.md).</summary>
/// <remarks>Invalid input throws <see cref="FormatException"/>; the caller adds the line number.</remarks>
internal sealed record PortableRecord(
    ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, RecordHeader[] Headers, int? Partition, long? TimestampMs)
{
    // Data frames write 3 as 3.0. An exponent is rejected, because it means that a spreadsheet has rounded the number.
    private const NumberStyles WholeNumber = NumberStyles.Integer | NumberStyles.AllowDecimalPoint;

    public static readonly string[] Fields =
        ["topic", "partition", "offset", "timestamp", "key", "value", "headers", "keyEncoding", "valueEncoding"];

    private static readonly SearchValues<byte> ControlBytes =
        SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 13]).Select(static code => (byte)code), 127]);

    /// <summary>Returns whether bytes can be exported as text instead of Base64.</summary>
    public static bool IsText(ReadOnlySpan<byte> bytes) => !bytes.ContainsAny(ControlBytes) && Utf8.IsValid(bytes);

    /// <summary>Rejects unknown and repeated names, whose data would be lost, and a missing value, which would delete a key.</summary>
    public static void CheckNames(IEnumerable<string> names, string[] known)
    {
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (var name in names)
        {
            if (!known.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                throw new FormatException($"unknown field '{TextInput.Excerpt(name)}'. Valid fields: {string.Join(", ", known)}.");
            }

            if (!seen.Add(name))
            {
                throw new FormatException($"the field '{name}' appears twice.");
            }
        }

        if (!seen.Contains("value"))
        {
            throw new FormatException("the field 'value' is required.");
        }
    }

    public static ReadOnlyMemory<byte>? Decode(string? text, string? encoding, string field)
    {
        if (text is null || (encoding == "null" && text.Length == 0))
        {
            return null;
        }

        byte[]? bytes;
        try
        {
            bytes = encoding switch
            {
                null or "" or "text" => Encoding.UTF8.GetBytes(text),
                "escaped" => Encoding.UTF8.GetBytes(text.StartsWith('\'') ? text[1..] : text),
                "base64" => PayloadBytes.FindBase64(text.TrimStart('\'').ReplaceLineEndings("").Trim()) ?? throw new FormatException(),
                "hex" => Convert.FromHexString(text),
                _ => null,
            };
        }
        catch (FormatException error)
        {
            throw new FormatException($"the {field} is not valid {encoding}.", error);
        }

        return bytes ?? throw new FormatException(
            $"'{TextInput.Excerpt(encoding!)}' is not a valid encoding for this {field}. Use text, escaped, base64 or hex.");
    }

    public static int? ParsePartition(string? text) =>
        string.IsNullOrWhiteSpace(text) ? null
        : int.TryParse(text, WholeNumber, CultureInfo.InvariantCulture, out var partition) && partition >= 0 ? partition
        : throw new FormatException($"the partition '{TextInput.Excerpt(text)}' is not a non-negative integer.");

    public static long? ParseTimestamp(string? text) =>
        string.IsNullOrWhiteSpace(text) ? null
        : long.TryParse(text, WholeNumber, CultureInfo.InvariantCulture, out var milliseconds) ? milliseconds
        : DateTimeOffset.TryParseExact(
            text.Trim().Replace(' ', 'T'), "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time) ? time.ToUnixTimeMilliseconds()
        : throw new FormatException(
            $"the timestamp '{TextInput.Excerpt(text)}' is invalid. Use Unix milliseconds or 2026-01-31T12:00:00Z.");
}

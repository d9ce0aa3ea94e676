using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Model.Options;
using ActorBroker.Schemas;
using ActorBroker.WebConsole.Messages.Filters;
using ActorBroker.WebConsole.Messages.Masking;
using ActorBroker.WebConsole.Messages.Showing;

namespace ActorBroker.WebConsole.Messages.Reading;

/// <summary>A key or value after masking.</summary>
/// <param name="IsDecoded">Whether the bytes are already the result of decoding with the schema.</param>
internal readonly partial record struct VisiblePayload(ReadOnlyMemory<byte>? Bytes, DisplaySchema? Schema, bool IsDecoded = false)
{
    /// <summary>Masks a payload. A field can be masked only if all fields have names; otherwise the whole payload is.</summary>
    public static VisiblePayload Create(ReadOnlyMemory<byte>? stored, DisplaySchema? schema, RecordMask mask, MaskedPart part)
    {
        if (stored is not { } bytes || !mask.Covers(part))
        {
            return new(stored, schema);
        }

        var isProtobuf = schema?.Format == ValueFormats.Protobuf;
        return DecodeAll(bytes, schema) is { } text && !(isProtobuf && NumberedField().IsMatch(text))
            && Encoding.UTF8.GetBytes(text) is var json && RecordJson.MayBeStructure(json)
            ? new(mask.Hide(json, part, isProtobuf), schema, IsDecoded: true)
            : new(mask.Hide(stored, part), null);
    }

    /// <summary>Converts the payload to compact JSON, or a string to its text. A payload that cannot be decoded is unchanged.</summary>
    public VisiblePayload Decode()
    {
        if (IsDecoded || Bytes is not { } bytes || DecodeAll(bytes, Schema) is not { } text)
        {
            return this;
        }

        try
        {
            using var document = JsonDocument.Parse(text);
            if (document.RootElement.ValueKind == JsonValueKind.String)
            {
                return new(Encoding.UTF8.GetBytes(document.RootElement.GetString()!), Schema, IsDecoded: true);
            }

            var buffer = new ArrayBufferWriter<byte>();
            using var writer = new Utf8JsonWriter(buffer, new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
            document.WriteTo(writer);
            writer.Flush();
            return new(buffer.WrittenMemory, Schema, IsDecoded: true);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return this;
        }
    }

    /// <param name="format">One of <see cref="ValueFormats"/>.</param>
    public Shown? Show(string format) => Bytes is not { } bytes ? null
        : IsDecoded ? ValueText.Show(bytes.Span, format) with { Schema = Schema!.Name }
        : ValueText.Show(bytes.Span, format, Schema);

    private static string? DecodeAll(ReadOnlyMemory<byte> bytes, DisplaySchema? schema) =>
        schema?.Preview(bytes, WorkBudget.MaxOutputBytes) is { Truncated: false } preview ? preview.Text : null;

    [GeneratedRegex("""^ *"\d+":""", RegexOptions.Multiline)]
    private static partial Regex NumberedField();
}

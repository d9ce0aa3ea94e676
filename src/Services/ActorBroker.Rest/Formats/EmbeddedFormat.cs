using System.Buffers;
using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Rest.Common;
using ActorBroker.Schemas;

namespace ActorBroker.Rest.Formats;

/// <summary>Converts between a stored key or value and its representation in JSON.</summary>
internal abstract class EmbeddedFormat(string name)
{
    public static EmbeddedFormat Binary { get; } = new Base64Format();

    public static EmbeddedFormat Json { get; } = new JsonValueFormat("json");

    public static EmbeddedFormat Text { get; } = new Utf8TextFormat();

    public static EmbeddedFormat Avro { get; } = new JsonValueFormat("avro") { UsesRegistry = true };

    public static EmbeddedFormat Protobuf { get; } = new JsonValueFormat("protobuf") { UsesRegistry = true };

    public static EmbeddedFormat JsonSchema { get; } = new JsonValueFormat("jsonschema") { UsesRegistry = true };

    /// <summary>Gets whether a schema must also convert between this format's JSON and the stored bytes.</summary>
    public bool UsesRegistry { get; private init; }

    /// <summary>Gets the name in v2 media types.</summary>
    public string Name => name;

    /// <summary>Returns the format with a v2 or v3 name. Every route selects its formats here.</summary>
    /// <param name="errorCode">The route's error code for an unsupported format.</param>
    /// <param name="hasSchema">Whether the request specifies a schema, a schema id or a subject.</param>
    public static EmbeddedFormat Resolve(string name, int errorCode, bool hasSchema = false) => (name.ToLowerInvariant(), hasSchema) switch
    {
        ("avro", _) => Avro,
        ("protobuf", _) => Protobuf,
        ("jsonschema", _) => JsonSchema,
        (_, true) => throw RestErrors.Create(errorCode, $"The format '{name}' has no schemas. Use avro, protobuf or jsonschema."),
        ("binary", _) => Binary,
        ("json", _) => Json,
        ("text" or "string", _) => Text,
        _ => throw RestErrors.Create(errorCode, $"Unknown format '{name}'. Use binary, json, string, avro, protobuf or jsonschema."),
    };

    /// <summary>Returns the bytes to store for a valid JSON value other than null. It may overwrite its input.</summary>
    /// <exception cref="FormatException">The value does not fit the format. The message continues "The value …".</exception>
    public abstract ReadOnlyMemory<byte> Encode(Memory<byte> json);

    /// <summary>Writes stored bytes as one JSON value, or writes nothing and returns the reason.</summary>
    public abstract string? TryWrite(Utf8JsonWriter writer, ReadOnlySpan<byte> stored);

    private sealed class Base64Format() : EmbeddedFormat("binary")
    {
        public override ReadOnlyMemory<byte> Encode(Memory<byte> json)
        {
            var decoded = ArrayPool<byte>.Shared.Rent(json.Length);
            try
            {
                if (json.Span is not [(byte)'"', .. var text, _] || text.Contains((byte)' ')
                    || Base64.DecodeFromUtf8(text, decoded, out _, out var length) != OperationStatus.Done)
                {
                    // Some encoders escape slashes or omit the padding.
                    return PayloadBytes.FindBase64(JsonBytes.ReadString(json.Span)) ?? throw new FormatException("is not valid base64");
                }

                decoded.AsSpan(0, length).CopyTo(json.Span);
                return json[..length];
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(decoded);
            }
        }

        public override string? TryWrite(Utf8JsonWriter writer, ReadOnlySpan<byte> stored)
        {
            writer.WriteBase64StringValue(stored);
            return null;
        }
    }

    private sealed class JsonValueFormat(string name) : EmbeddedFormat(name)
    {
        /// <summary>A deeper value could make a client's parser reject the whole response.</summary>
        private const int MaxStoredDepth = 128;

        /// <summary>Compacts the value, so that a key's partition does not depend on its formatting.</summary>
        public override ReadOnlyMemory<byte> Encode(Memory<byte> json) => json[..JsonBytes.Compact(json.Span)];

        public override string? TryWrite(Utf8JsonWriter writer, ReadOnlySpan<byte> stored)
        {
            if (!Utf8.IsValid(stored))
            {
                return "Not valid UTF-8.";
            }

            stored = stored.StartsWith(Encoding.UTF8.Preamble) ? stored[Encoding.UTF8.Preamble.Length..] : stored;
            try
            {
                var reader = new Utf8JsonReader(stored, new JsonReaderOptions { MaxDepth = MaxStoredDepth });
                reader.Read();
                reader.Skip();
                reader.Read(); // Throws if anything follows the value.
            }
            catch (JsonException error)
            {
                return $"Not valid JSON at line {error.LineNumber + 1}, byte {error.BytePositionInLine + 1}.";
            }

            writer.WriteRawValue(stored, skipInputValidation: true);
            return null;
        }
    }

    private sealed class Utf8TextFormat() : EmbeddedFormat("text")
    {
        public override ReadOnlyMemory<byte> Encode(Memory<byte> json) =>
            json.Span[0] == '"' && !json.Span.Contains((byte)'\\') ? json[1..^1] : Encoding.UTF8.GetBytes(JsonBytes.ReadString(json.Span));

        public override string? TryWrite(Utf8JsonWriter writer, ReadOnlySpan<byte> stored)
        {
            if (!Utf8.IsValid(stored))
            {
                return "Not valid UTF-8.";
            }

            writer.WriteStringValue(stored);
            return null;
        }
    }
}

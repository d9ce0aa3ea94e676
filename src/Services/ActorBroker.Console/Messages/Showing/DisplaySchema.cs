using System.Text;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The schema of a key or value, for display.</summary>
/// <param name="Format">One of <see cref="ValueFormats"/>.</param>
/// <param name="Name">A label such as <c>id 17</c>.</param>
internal sealed record DisplaySchema(string Format, string Name, AvroSchema? Avro)
{
    /// <summary>Gets the Protobuf schema. Without it, fields are shown by number.</summary>
    public ProtobufSchema? Protobuf { get; init; }

    /// <summary>Gets the bytes after the id or GUID in the schema header, or null if the payload starts with an id.</summary>
    public ReadOnlyMemory<byte>? HeaderIndexes { get; init; }

    /// <returns>Null for an invalid Avro schema.</returns>
    public static DisplaySchema? Create(SchemaFormat format, string name, Func<ParsedSchema> parse)
    {
        try
        {
            return format switch
            {
                SchemaFormat.Avro => new(ValueFormats.Avro, name, (AvroSchema)parse()),
                SchemaFormat.Protobuf => new(ValueFormats.Protobuf, name, null) { Protobuf = (ProtobufSchema)parse() },
                _ => new(ValueFormats.Json, name, null),
            };
        }
        catch (FormatException)
        {
            return format == SchemaFormat.Protobuf ? new(ValueFormats.Protobuf, name, null) : null;
        }
    }

    /// <summary>Decodes a stored key or value, or returns null if it does not match the schema.</summary>
    public JsonPreview? Preview(ReadOnlyMemory<byte> stored, int maxBytes)
    {
        var payload = HeaderIndexes is null ? stored[ConfluentFraming.IdPrefixBytes..] : stored;
        if (Format == ValueFormats.Json)
        {
            return payload.IsEmpty || !PayloadBytes.IsText(payload.Span) ? null
                : new JsonPreview(Encoding.UTF8.GetString(payload.Span[..Math.Min(payload.Length, maxBytes)]), payload.Length > maxBytes);
        }

        try
        {
            if (Avro is not null)
            {
                return Avro.Preview(Avro.ToPayload(payload), maxBytes);
            }

            var (indexes, rest) = ConfluentFraming.ReadMessageIndexes(HeaderIndexes ?? payload);
            return ProtobufSchema.Preview(Protobuf?.Find(indexes), HeaderIndexes is null ? rest : payload, maxBytes);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

using System.Text;
using ActorBroker.Client.Serdes;
using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The schema of a key or value, for display.</summary>
/// <param name="Format">One of <see cref="ValueFormats"/>.</param>
/// <param name="Name">A label such as <c>id 17</c>.</param>
internal sealed record DisplaySchema(string Format, string Name, AvroSchema? Avro)
{
    /// <summary>Gets the Protobuf schema. Without it, fields are shown by number.</summary>
    public ProtobufSchema? Protobuf { get; init; }

    /// <inheritdoc cref="RecordFrame.Header"/>
    public ReadOnlyMemory<byte>? Header { get; init; }

    /// <returns>Null for an invalid Avro schema.</returns>
    public static DisplaySchema? Create(RegistrySchema schema, string name)
    {
        try
        {
            return schema.Format switch
            {
                SchemaFormat.Avro => new(ValueFormats.Avro, name, (AvroSchema)schema.Parsed),
                SchemaFormat.Protobuf => new(ValueFormats.Protobuf, name, null) { Protobuf = (ProtobufSchema)schema.Parsed },
                _ => new(ValueFormats.Json, name, null),
            };
        }
        catch (FormatException)
        {
            return schema.Format == SchemaFormat.Protobuf ? new(ValueFormats.Protobuf, name, null) : null;
        }
    }

    /// <summary>Decodes a stored key or value, or returns null if it does not match the schema.</summary>
    /// <param name="roundTrips">Whether the text is for display. Masks and filters need paths that never have a union's wrapper.</param>
    public JsonPreview? Preview(ReadOnlyMemory<byte> stored, int maxBytes, bool roundTrips = false)
    {
        try
        {
            var (payload, indexes) =
                new RecordFrame(stored, Header).Open(Format == ValueFormats.Protobuf ? SchemaFormat.Protobuf : SchemaFormat.Avro);
            return Avro is not null ? Avro.Preview(Avro.ToPayload(payload), maxBytes, roundTrips)
                : indexes is not null ? ProtobufSchema.Preview(Protobuf?.Find(indexes), payload, maxBytes)
                : payload.IsEmpty || !PayloadBytes.IsText(payload.Span) ? null
                : new JsonPreview(Encoding.UTF8.GetString(payload.Span[..Math.Min(payload.Length, maxBytes)]), payload.Length > maxBytes);
        }
        catch (FormatException)
        {
            return null;
        }
    }
}

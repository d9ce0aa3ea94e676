using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>What Confluent's serializers add to the formats' own rules.</summary>
internal static class SerializerConventions
{
    /// <summary>Returns the name that the record name strategies use, or null if the schema has none.</summary>
    public static string? RecordName(this ParsedSchema schema, int[]? messageIndexes = null) => schema switch
    {
        AvroSchema { Root: { Kind: AvroKind.Record } record } => record.FullName,
        ProtobufSchema protobuf => protobuf.Find(messageIndexes)?.FullName.TrimStart('.'),
        JsonValueSchema json => json.Title,
        _ => null,
    };

    /// <summary>Returns the bytes that a serializer writes, with the id prefix. Protobuf defaults to the first message.</summary>
    public static byte[] Serialize(this ParsedSchema schema, int id, JsonElement value, int[]? messageIndexes = null)
    {
        var indexes = schema.Format == SchemaFormat.Protobuf ? messageIndexes ?? [0] : null;
        return schema.Frame(id, schema.Encode(value, indexes), indexes);
    }

    /// <summary>Converts the output of <see cref="ParsedSchema.Encode"/> to the bytes that a serializer writes.</summary>
    public static byte[] Frame(this ParsedSchema schema, int id, ReadOnlySpan<byte> payload, int[]? messageIndexes = null)
    {
        var start = IsRawBytes(schema) ? payload.IndexOfAnyInRange<byte>(0, 127) + 1 : 0;
        return ConfluentFraming.Frame(id, payload[start..], messageIndexes);
    }

    /// <summary>Converts what a serializer wrote after the framing to the input of <see cref="ParsedSchema.Decode"/>.</summary>
    public static ReadOnlyMemory<byte> ToPayload(this ParsedSchema schema, ReadOnlyMemory<byte> serialized)
    {
        if (!IsRawBytes(schema))
        {
            return serialized;
        }

        using var stream = new MemoryStream();
        new Avro.IO.BinaryEncoder(stream).WriteLong(serialized.Length);
        stream.Write(serialized.Span);
        return stream.ToArray();
    }

    /// <summary>A top-level Avro <c>bytes</c> value is written without its length.</summary>
    private static bool IsRawBytes(ParsedSchema schema) => schema is AvroSchema { Root.Kind: AvroKind.Bytes };
}

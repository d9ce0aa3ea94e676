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

    /// <summary>Returns the indexes of the Protobuf message with a full or unambiguous shorter name; null for other formats.</summary>
    /// <param name="name">Null for the first message.</param>
    public static int[]? FindMessage(this ParsedSchema schema, string? name)
    {
        if (schema is not ProtobufSchema file)
        {
            return name is null ? null : throw new FormatException("only a Protobuf schema has message types");
        }

        var all = Flatten(file.Messages, []).Select(static one => (Name: one.Type.FullName[1..], one.Type.LocalName, one.Indexes));
        return name is null ? [0]
            : all.FirstOrDefault(one => one.Name == name || one.LocalName == name).Indexes
            ?? (all.Where(one => one.Name.EndsWith($".{name}", StringComparison.Ordinal)).ToList() is [var only] ? only.Indexes : null)
            ?? throw new FormatException(
                $"the schema has no message '{name}'; it has {string.Join(", ", all.Take(20).Select(static one => one.Name))}");
    }

    /// <summary>Returns the bytes that a serializer writes, with the id prefix. Protobuf defaults to the first message.</summary>
    /// <param name="isPreview">Whether the value may also use the forms of a <see cref="JsonPreview"/>.</param>
    public static byte[] Serialize(
        this ParsedSchema schema, int id, JsonElement value, int[]? messageIndexes = null, bool isPreview = false)
    {
        var indexes = messageIndexes ?? schema.FindMessage(null);
        return schema.Frame(id, schema.Encode(value, indexes, isPreview), indexes);
    }

    /// <summary>Converts what a serializer wrote after the framing to JSON. Like a deserializer, it does not validate JSON.</summary>
    public static ReadOnlyMemory<byte> Deserialize(this ParsedSchema schema, ReadOnlyMemory<byte> serialized, int[]? messageIndexes) =>
        schema switch
        {
            ProtobufSchema file => JsonSink.Complete("Protobuf message", output =>
                new ProtobufDecoder(output) { WritesDefaults = true, RoundTrips = true }
                    .WriteMessage(file.At(messageIndexes), serialized.AsSegment())),
            AvroSchema => schema.Decode(schema.ToPayload(serialized)),
            _ => serialized,
        };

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

    private static IEnumerable<(ProtobufType Type, int[] Indexes)> Flatten(IEnumerable<ProtobufType> messages, int[] parent) =>
        messages.SelectMany((message, i) => Flatten(message.Messages, [.. parent, i]).Prepend((message, [.. parent, i])));

    /// <summary>A top-level Avro <c>bytes</c> value is written without its length.</summary>
    private static bool IsRawBytes(ParsedSchema schema) => schema is AvroSchema { Root.Kind: AvroKind.Bytes };
}

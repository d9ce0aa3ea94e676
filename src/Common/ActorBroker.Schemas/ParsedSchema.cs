using System.Text.Json;

namespace ActorBroker.Schemas;

/// <summary>An immutable, thread-safe schema. Invalid input and exceeded limits throw <see cref="FormatException"/>.</summary>
/// <remarks>
/// Payloads exclude the <see cref="ConfluentFraming"/>. Message indexes select a Protobuf message (empty: the first);
/// the other formats have a single root type.
/// </remarks>
internal abstract class ParsedSchema(SchemaSource source)
{
    public SchemaSource Source => source;

    public abstract SchemaFormat Format { get; }

    public static ParsedSchema Parse(SchemaFormat format, SchemaSource source) => format switch
    {
        SchemaFormat.Avro => AvroSchema.Parse(source),
        SchemaFormat.Protobuf => ProtobufSchema.Parse(source),
        SchemaFormat.Json => JsonValueSchema.Parse(source),
        _ => throw new ArgumentOutOfRangeException(nameof(format)),
    };

    /// <summary>Converts a payload to the format's standard JSON encoding, in UTF-8.</summary>
    public abstract ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null);

    /// <summary>Converts the format's standard JSON encoding to a payload.</summary>
    public abstract byte[] Encode(JsonElement value, int[]? messageIndexes = null);

    /// <returns>What is wrong with the payload, or null if it conforms to the schema.</returns>
    public string? Validate(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null)
    {
        try
        {
            Decode(payload, messageIndexes);
            return null;
        }
        catch (FormatException problem)
        {
            return problem.Message;
        }
    }
}

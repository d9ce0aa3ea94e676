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

    /// <summary>Returns the text that a registry stores and hashes.</summary>
    /// <param name="normalize">Whether to also remove differences that have no meaning, such as the order of keys.</param>
    public abstract string Canonicalize(bool normalize);

    /// <summary>Returns the schema as <c>resolved</c> (Avro) or <c>serialized</c> (Protobuf), or null for any other format.</summary>
    public virtual string? Render(string format) => null;

    /// <summary>Rejects mistakes that are tolerated in a stored schema but not in a new one, such as an invalid default.</summary>
    public abstract void ValidateStrictly();

    /// <summary>Returns the reasons why this schema cannot read the writer's data; empty if it can.</summary>
    /// <param name="lenient">Whether the <c>LENIENT</c> compatibility policy applies. It affects JSON Schema only.</param>
    public abstract IReadOnlyList<SchemaViolation> CheckCanRead(ParsedSchema writer, bool lenient);

    /// <summary>Converts a payload to the format's standard JSON encoding, in UTF-8.</summary>
    public abstract ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> payload, int[]? messageIndexes = null);

    /// <summary>Converts the format's standard JSON encoding to a payload.</summary>
    /// <param name="isPreview">Whether the value may also use the forms of a <see cref="JsonPreview"/>.</param>
    public abstract byte[] Encode(JsonElement value, int[]? messageIndexes = null, bool isPreview = false);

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

    /// <summary>The result of <see cref="CheckCanRead"/> for a writer of another format.</summary>
    protected IReadOnlyList<SchemaViolation> FormatChanged(ParsedSchema writer) =>
    [
        new("SCHEMA_TYPE_CHANGED", "/", $"The reader schema is {Format}, but the writer schema is {writer.Format}.",
            "Use a new subject, or set the compatibility level to NONE."),
    ];
}

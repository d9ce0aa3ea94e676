using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>The language of a schema.</summary>
public enum SchemaType
{
    /// <summary>Apache Avro.</summary>
    Avro,

    /// <summary>Protocol Buffers.</summary>
    Protobuf,

    /// <summary>JSON Schema.</summary>
    Json,
}

/// <summary>A dependency of a schema on a registered version.</summary>
/// <param name="Name">The Avro full name, the Protobuf import path or the JSON Schema <c>$ref</c> value.</param>
/// <param name="Subject">The subject that holds the dependency.</param>
/// <param name="Version">The version in that subject; -1 for the latest at the time of registration.</param>
public sealed record SchemaReference(string Name, string Subject, int Version);

/// <summary>A schema's text and direct references.</summary>
public sealed class SchemaDefinition(SchemaType type, string text)
{
    /// <summary>Gets the language of <see cref="Text"/>.</summary>
    public SchemaType Type => type;

    /// <summary>Gets the schema as it appears in an .avsc, .proto or .json file.</summary>
    public string Text { get; } = text ?? throw new ArgumentNullException(nameof(text));

    /// <summary>Gets the schemas that the text refers to. The default is none.</summary>
    public IReadOnlyList<SchemaReference> References { get; init; } = [];

    internal SchemaFormat Format => (SchemaFormat)type;

    /// <summary>Gets whether the registry holds rules that writers must run, such as field encryption.</summary>
    internal bool HasWriteRules { get; init; }

    internal static SchemaDefinition Of(ParsedSchema schema) => new((SchemaType)schema.Format, schema.Canonicalize(normalize: false));
}

/// <summary>A version of a subject.</summary>
/// <param name="Subject">The subject.</param>
/// <param name="Version">The version in the subject, starting at 1.</param>
/// <param name="Id">The id that records carry.</param>
/// <param name="Schema">The schema, in the registry's canonical form.</param>
public sealed record RegisteredSchema(string Subject, int Version, int Id, SchemaDefinition Schema);

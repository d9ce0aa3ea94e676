namespace ActorBroker.Schemas;

internal enum SchemaFormat
{
    Avro,
    Protobuf,
    Json,
}

/// <param name="Name">The Avro full name, the Protobuf import path or the JSON Schema <c>$ref</c> value.</param>
internal sealed record ReferencedSchema(string Name, string Text);

/// <summary>A schema's text and everything it refers to. Parsing never reads a file or the network.</summary>
internal sealed record SchemaSource(string Text)
{
    private const int MaxCharacters = 4 * 1024 * 1024;
    private const int MaxReferences = 1_000;

    /// <summary>Direct and indirect references, each listed after those it depends on.</summary>
    public IReadOnlyList<ReferencedSchema> References { get; init; } = [];

    /// <summary>Tolerates mistakes that do not prevent display, such as a missing import. Not suitable for encoding.</summary>
    public bool Lenient { get; init; }

    public void CheckSize()
    {
        if (References.Count > MaxReferences || Text.Length + References.Sum(static one => (long)one.Text.Length) > MaxCharacters)
        {
            throw new FormatException($"a schema may have at most {MaxReferences} references and {MaxCharacters} characters in total");
        }
    }
}

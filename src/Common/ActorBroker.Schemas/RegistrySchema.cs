namespace ActorBroker.Schemas;

/// <summary>A version of a subject. An id or version that the registry does not report is 0.</summary>
/// <param name="Parse">Returns the schema with its transitive references, or throws <see cref="FormatException"/>.</param>
internal sealed record RegistrySchema(int Id, string Subject, int Version, SchemaFormat Format, Func<ParsedSchema> Parse)
{
    private readonly Lazy<ParsedSchema> parsed = new(Parse);

    /// <summary>Gets the result of the first call of <see cref="Parse"/>.</summary>
    public ParsedSchema Parsed => parsed.Value;

    /// <summary>Gets whether a serializer must run data contract rules, such as field encryption, before it writes.</summary>
    public bool HasWriteRules { get; init; }

    /// <param name="format">Null for any.</param>
    public RegistrySchema Require(SchemaFormat? format) =>
        Format == (format ?? Format) ? this : throw new FormatException($"the schema's type is {Format}, not {format}");
}

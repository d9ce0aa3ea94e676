namespace ActorBroker.Schemas;

/// <summary>One reason why a reader schema cannot read the data of a writer schema.</summary>
/// <param name="Type">Confluent's name for the violation, such as <c>TYPE_MISMATCH</c>.</param>
/// <param name="Path">The location, such as <c>/fields/0/type</c> in Avro or <c>#/properties/id</c> in JSON Schema.</param>
/// <param name="Description">A sentence that calls the two schemas "the reader schema" and "the writer schema".</param>
/// <param name="Remedy">A sentence, in the same terms, that states what would make the schemas compatible.</param>
internal sealed record SchemaViolation(string Type, string Path, string Description, string Remedy)
{
    /// <summary>The number of violations after which a check stops collecting them.</summary>
    public const int MaxReported = 100;

    /// <summary>Calls the schemas "new" and "old". The new schema is the reader in a backward check.</summary>
    public SchemaViolation ForDirection(bool readerIsNew)
    {
        string Rename(string text) => text
            .Replace("reader schema", readerIsNew ? "new schema" : "old schema", StringComparison.Ordinal)
            .Replace("writer schema", readerIsNew ? "old schema" : "new schema", StringComparison.Ordinal);
        return this with { Description = Rename(Description), Remedy = Rename(Remedy) };
    }
}

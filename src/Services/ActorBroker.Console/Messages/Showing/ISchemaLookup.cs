using ActorBroker.Schemas;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>The built-in or an external registry. A schema that does not exist is null.</summary>
/// <remarks>An unavailable registry throws <see cref="HttpProblem"/>.</remarks>
internal interface ISchemaLookup
{
    /// <param name="subject">The subject that is likely to have the schema.</param>
    /// <param name="cachedOnly">Whether to skip a schema that would need a request.</param>
    ValueTask<DisplaySchema?> FindAsync(SchemaPointer address, string subject, bool cachedOnly, CancellationToken cancellation);

    /// <param name="version">The version, or -1 for the latest.</param>
    /// <exception cref="FormatException">The stored schema is invalid.</exception>
    ValueTask<(int Id, ParsedSchema Schema)?> FindVersionAsync(string subject, int version, CancellationToken cancellation);
}

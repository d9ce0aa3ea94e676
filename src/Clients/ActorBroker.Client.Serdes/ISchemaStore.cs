using ActorBroker.Schemas;

namespace ActorBroker.Client.Serdes;

/// <summary>The registry behind a <see cref="RecordCodec"/>. Every failure is a <see cref="SchemaRegistryException"/>.</summary>
internal interface ISchemaStore
{
    /// <summary>Returns null if the registry has no such schema.</summary>
    /// <param name="subject">Selects the context and the version. The schema need not be in this subject.</param>
    /// <param name="loadedOnly">Whether to skip a schema that would need a request.</param>
    Task<RegistrySchema?> FindAsync(SchemaPointer pointer, string subject, bool loadedOnly, CancellationToken cancellation);

    /// <summary>Returns a version, or the latest for -1. Fails with status 404 if there is none.</summary>
    Task<RegistrySchema> GetVersionAsync(string subject, int version, CancellationToken cancellation);

    /// <summary>Registers a schema, or only looks it up and fails with status 404 if the subject does not have it.</summary>
    Task<RegistrySchema> SubmitAsync(
        string subject, SchemaDefinition schema, bool register, bool normalize, CancellationToken cancellation);

    /// <summary>Returns whether a new version would get rules for writers, from the latest version or the configuration.</summary>
    Task<bool> InheritsWriteRulesAsync(string subject, CancellationToken cancellation);
}

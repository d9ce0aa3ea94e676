using ActorBroker.Schemas;

namespace ActorBroker.Services.Runtime;

/// <summary>The node's schema registry, for other services and for record validation. Implementations are thread-safe.</summary>
/// <remarks>
/// A null caller skips the ACL check. Failures are <see cref="ServiceException"/>s with Confluent's error code. The registry
/// may restart, so get it from the <see cref="IServiceDirectory"/> for each operation.
/// </remarks>
internal interface ISchemaRegistry
{
    const string ServiceName = "registry";

    /// <summary>Returns the schema if this node already knows it under the subject, even soft-deleted. It takes no lock.</summary>
    /// <param name="inContext">Whether any subject of the same context will do.</param>
    RegistrySchema? FindLoaded(string subject, SchemaPointer pointer, bool inContext = false);

    /// <summary>Returns whether this node already knows the id, in any context.</summary>
    bool HasLoaded(int id);

    /// <summary>Loads every write that was acknowledged before the call. Concurrent calls share their requests.</summary>
    Task CatchUpAsync(CancellationToken cancellation);

    /// <param name="subject">Selects the context, and is preferred if several subjects have the id.</param>
    ValueTask<RegistrySchema?> FindByIdAsync(Caller? caller, int id, string? subject, CancellationToken cancellation);

    ValueTask<RegistrySchema?> FindByGuidAsync(Caller? caller, Guid guid, CancellationToken cancellation);

    /// <param name="version">The number of a live version, or -1 for the latest.</param>
    ValueTask<RegistrySchema?> FindVersionAsync(Caller? caller, string subject, int version, CancellationToken cancellation);

    /// <summary>Returns a subject's versions, including soft-deleted ones.</summary>
    /// <param name="subject">Null for all subjects that the caller may read.</param>
    ValueTask<IReadOnlyList<ListedVersion>> ListVersionsAsync(Caller caller, string? subject, CancellationToken cancellation);

    /// <summary>Registers a schema without references, or returns the version that already has it.</summary>
    Task<RegistrySchema> RegisterAsync(
        Caller caller, string subject, SchemaFormat format, string text, bool normalize, CancellationToken cancellation);

    /// <summary>Returns the live version of a subject that has a schema without references, or null if there is none.</summary>
    Task<RegistrySchema?> LookUpAsync(
        Caller caller, string subject, SchemaFormat format, string text, bool normalize, CancellationToken cancellation);

    /// <summary>Returns whether a new version would get rules for writers. The caller must be allowed to register one.</summary>
    Task<bool> InheritsWriteRulesAsync(Caller caller, string subject, CancellationToken cancellation);
}

internal sealed record ListedVersion(string Subject, int Version, int Id, Guid Guid, SchemaFormat Format, bool Deleted);

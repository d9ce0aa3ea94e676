using ActorBroker.Schemas;

namespace ActorBroker.Connect.Serdes;

/// <summary>A schema in a registry, with its references resolved.</summary>
internal sealed record ConverterSchema(int Id, int? Version, ParsedSchema Parsed, bool HasWriteRules);

/// <summary>
/// The registry of a converter: a remote one, or the node's own from <see cref="PluginContext.Services"/>. A temporary
/// failure is a <see cref="RetriableConnectException"/>, and a rejection is a <see cref="ConnectDataException"/>.
/// </summary>
internal interface IConverterRegistry
{
    /// <summary>Registers a schema, or only looks it up.</summary>
    Task<ConverterSchema> SubmitAsync(string subject, ParsedSchema schema, bool register, bool normalize, CancellationToken cancellation);

    Task<ConverterSchema> GetLatestAsync(string subject, CancellationToken cancellation);

    /// <param name="subject">Selects the context and the version. The schema need not be in this subject.</param>
    Task<ConverterSchema> GetByIdAsync(int id, string subject, CancellationToken cancellation);
}

using System.Collections.Concurrent;
using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;

namespace ActorBroker.Services;

/// <summary>Validates produced records against the node's registry service, which must be enabled.</summary>
internal sealed class RegistryValidator(IServiceDirectory services) : ISchemaValidator
{
    private readonly ConcurrentDictionary<string, string> recordNames = new();

    /// <summary>The last instance that has caught up. One that is still loading may have schemas that were deleted long ago.</summary>
    private volatile ISchemaRegistry? loaded;

    public IFieldValidator? ForBatch(string topic, SchemaValidation rules, bool isKey, bool mayParse) =>
        loaded is { } registry && GetAsync(CancellationToken.None) is { IsCompletedSuccessfully: true } now && now.Result == registry
            ? new RegistryFieldValidator(registry, recordNames, topic, rules, isKey, mayParse)
            : null;

    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            var registry = await GetAsync(cancellation).ConfigureAwait(false);
            await registry!.CatchUpAsync(cancellation).ConfigureAwait(false);
            loaded = registry;
        }
        catch (Exception error) when (error is ServiceException or ObjectDisposedException)
        {
            throw new IOException($"The schema registry is unavailable: {error.Message}", error);
        }
    }

    private Task<ISchemaRegistry?> GetAsync(CancellationToken cancellation) =>
        services.GetAsync<ISchemaRegistry>(ISchemaRegistry.ServiceName, cancellation).AsTask();
}

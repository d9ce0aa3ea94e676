using ActorBroker.Model.Configs;
using ActorBroker.Model.Services;

namespace ActorBroker.Services;

/// <summary>Loads the services' host and the registry only when the first batch needs validation.</summary>
/// <param name="useHost">Loads the host, and calls the action unless that fails.</param>
internal sealed class LazySchemaValidator(Func<Func<LoadedHost, Task>, Task> useHost) : ISchemaValidator
{
    private volatile ISchemaValidator? inner;

    public IFieldValidator? ForBatch(string topic, SchemaValidation rules, bool isKey, bool mayParse) =>
        inner?.ForBatch(topic, rules, isKey, mayParse);

    public async Task CatchUpAsync(CancellationToken cancellation)
    {
        await useHost(host => Task.FromResult(inner = host.SchemaValidator)).ConfigureAwait(false);
        var validator = inner ?? throw new IOException("The node's services are stopping or failed to start. See the node's log.");
        await validator.CatchUpAsync(cancellation).ConfigureAwait(false);
    }
}

using ActorBroker.Connect.Serdes;
using ActorBroker.Http;
using ActorBroker.Schemas;

namespace ActorBroker.Connect.Hosting;

/// <summary>What a node provides to built-in plug-ins, with the permissions of the connector's principal.</summary>
internal sealed class NodePluginServices(ServiceContext context, Caller caller) : IServiceProvider
{
    public object? GetService(Type serviceType) =>
        serviceType == typeof(IConverterRegistry) && context.Options.Registry.Enabled ? new NodeConverterRegistry(context, caller) : null;
}

/// <summary>The node's own schema registry, for a converter without <c>schema.registry.url</c>.</summary>
internal sealed class NodeConverterRegistry(ServiceContext context, Caller caller) : IConverterRegistry
{
    // The backoffs add up to about 8 seconds, which covers a change of the registry's leader.
    private const int MaxRetries = 5;
    private const int FirstBackoffMs = 250;

    public Task<ConverterSchema> SubmitAsync(
        string subject, ParsedSchema schema, bool register, bool normalize, CancellationToken cancellation)
    {
        var text = schema.Canonicalize(normalize: false);
        return CallAsync(
            async registry => register
                ? await registry.RegisterAsync(caller, subject, schema.Format, text, normalize, cancellation)
                : await registry.LookUpAsync(caller, subject, schema.Format, text, normalize, cancellation),
            $"The record's schema was not found in subject '{subject}'. Register it, or set auto.register.schemas=true.",
            cancellation);
    }

    public Task<ConverterSchema> GetLatestAsync(string subject, CancellationToken cancellation) =>
        CallAsync(
            registry => registry.FindVersionAsync(caller, subject, -1, cancellation), $"Subject '{subject}' not found.", cancellation);

    public Task<ConverterSchema> GetByIdAsync(int id, string subject, CancellationToken cancellation) => CallAsync(
        registry => registry.FindByIdAsync(caller, id, subject, cancellation),
        $"Schema {id} was not found in the node's registry. If it is in another registry, set schema.registry.url.",
        cancellation);

    private async Task<ConverterSchema> CallAsync(
        Func<ISchemaRegistry, ValueTask<RegistrySchema?>> call, string missing, CancellationToken cancellation)
    {
        for (var retries = 0; ; retries++)
        {
            try
            {
                var found = await call((await context.GetRegistryAsync(cancellation))!) ?? throw new ConnectDataException(missing);
                return new(found.Id, found.Version, found.Parse(), found.HasWriteRules);
            }
            catch (HttpProblem error) when (error.Status is < 500 and not (408 or 429))
            {
                throw new ConnectDataException($"The node's schema registry rejected the request: {error.Message}", error);
            }
            catch (HttpProblem) when (retries < MaxRetries)
            {
                await Task.Delay(FirstBackoffMs << retries, cancellation);
            }
            catch (HttpProblem error)
            {
                throw new RetriableConnectException($"The node's schema registry is unavailable: {error.Message}", error);
            }
        }
    }
}

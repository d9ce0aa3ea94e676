using System.Net;
using ActorBroker.Client.Serdes;
using ActorBroker.Model;
using ActorBroker.Schemas;

namespace ActorBroker.Services.Runtime;

/// <summary>The node's own registry, with a caller's permissions. A failure has the registry's error as its inner exception.</summary>
internal sealed class NodeSchemaStore(ServiceContext context, Caller caller, int maxRetries) : ISchemaStore
{
    /// <summary>The retries for background work. They take about 8 seconds, which covers a change of the registry's leader.</summary>
    public const int TaskRetries = 5;

    private static readonly Backoff RetryBackoff = new(250, 4_000);

    /// <summary>Returns null if the registry is disabled.</summary>
    public static RecordCodec? CreateCodec(ServiceContext context, Caller caller, int maxRetries = 0) => context.Options.Registry.Enabled
        ? new(new NodeSchemaStore(context, caller, maxRetries), caches: false)
        {
            SettingsOf = topic => new(context.Node.TopicOverridesOf(topic)),
            Time = context.Time,
        }
        : null;

    public Task<RegistrySchema?> FindAsync(SchemaPointer pointer, string subject, bool loadedOnly, CancellationToken cancellation) =>
        CallAsync(
            registry => pointer.Guid is { } guid ? registry.FindByGuidAsync(caller, guid, cancellation)
                : loadedOnly && !registry.HasLoaded(pointer.Id) ? default
                : registry.FindByIdAsync(caller, pointer.Id, subject, cancellation),
            cancellation);

    public async Task<RegistrySchema> GetVersionAsync(string subject, int version, CancellationToken cancellation) =>
        await CallAsync(registry => registry.FindVersionAsync(caller, subject, version, cancellation), cancellation).ConfigureAwait(false)
        ?? throw NotFound(version == -1 ? $"Subject '{subject}' not found." : $"Subject '{subject}' has no version {version}.");

    public async Task<RegistrySchema> SubmitAsync(
        string subject, SchemaDefinition schema, bool register, bool normalize, CancellationToken cancellation) => await CallAsync(
            async registry => register
                ? await registry.RegisterAsync(caller, subject, schema.Format, schema.Text, normalize, cancellation).ConfigureAwait(false)
                : await registry.LookUpAsync(caller, subject, schema.Format, schema.Text, normalize, cancellation).ConfigureAwait(false),
            cancellation).ConfigureAwait(false)
        ?? throw NotFound($"The record's schema was not found in subject '{subject}'. Register it, or set auto.register.schemas=true.");

    public Task<bool> InheritsWriteRulesAsync(string subject, CancellationToken cancellation) =>
        CallAsync(registry => new ValueTask<bool>(registry.InheritsWriteRulesAsync(caller, subject, cancellation)), cancellation);

    private static SchemaRegistryException NotFound(string message) =>
        new(message) { StatusCode = HttpStatusCode.NotFound, ErrorCode = (int)HttpStatusCode.NotFound };

    private async Task<T> CallAsync<T>(Func<ISchemaRegistry, ValueTask<T>> call, CancellationToken cancellation)
    {
        for (var failures = 1; ; failures++)
        {
            try
            {
                return await call((await context.GetRegistryAsync(cancellation).ConfigureAwait(false))!).ConfigureAwait(false);
            }
            catch (ServiceException error)
            {
                var message =
                    $"The node's schema registry {(error.Status >= 500 ? "is unavailable" : "rejected the request")}: {error.Message}";
                var failure = new SchemaRegistryException(message, error)
                {
                    StatusCode = (HttpStatusCode)error.Status,
                    ErrorCode = error.Code ?? error.Status,
                };
                if (!failure.IsRetriable || failures > maxRetries)
                {
                    throw failure;
                }

                await Task.Delay(RetryBackoff.Delay(failures), context.Time, cancellation).ConfigureAwait(false);
            }
        }
    }
}

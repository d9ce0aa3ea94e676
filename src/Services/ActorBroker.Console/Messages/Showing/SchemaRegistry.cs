using ActorBroker.Client.Serdes;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>An external schema registry with Confluent's API. The schemas that it returns are cached.</summary>
public sealed class SchemaRegistry : IDisposable
{
    private readonly SchemaRegistryClient client;

    /// <param name="address">The URL, such as <c>http://registry:8081</c>. It may have a user and a password.</param>
    /// <param name="patience">The timeout of a request; null for two seconds.</param>
    public SchemaRegistry(Uri address, TimeSpan? patience = null)
    {
        client = new(new SchemaRegistryClientOptions
        {
            Url = address.GetLeftPart(UriPartial.Path),
            RequestTimeoutMs = patience == Timeout.InfiniteTimeSpan ? int.MaxValue : (int?)patience?.TotalMilliseconds ?? 2_000,
            MaxRetries = 0,
        });
        Codec = new(new RemoteSchemaStore(client) { IsLenient = true });
    }

    internal RecordCodec Codec { get; }

    public void Dispose() => client.Dispose();

    /// <summary>Returns the response for a failed request to a registry. Only the built-in one gives its own.</summary>
    internal static ServiceException ProblemOf(SchemaRegistryException error) => error.InnerException as ServiceException ?? new(
        502, "REGISTRY_UNAVAILABLE", $"The external schema registry is unavailable: {error.Message}", "Check console.schema-registry.");
}

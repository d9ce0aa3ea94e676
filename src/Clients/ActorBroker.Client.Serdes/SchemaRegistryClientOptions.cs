using ActorBroker.Network.Outbound;

namespace ActorBroker.Client.Serdes;

/// <summary>The address, credentials and timeouts of a <see cref="SchemaRegistryClient"/>.</summary>
public sealed class SchemaRegistryClientOptions
{
    /// <summary>
    /// Gets the registry's URL, such as <c>http://localhost:8080/registry</c>, or the comma-separated URLs of its nodes.
    /// A URL may include <c>user:password@</c>, and may end with <c>/contexts/.name</c> to select a context.
    /// </summary>
    public required string Url { get; init; }

    /// <summary>Gets the user name for Basic authentication; null for none.</summary>
    public string? UserName { get; init; }

    /// <summary>Gets the password for Basic authentication.</summary>
    public string? Password { get; init; }

    /// <summary>Gets the callback that returns a bearer token for each request. It excludes <see cref="UserName"/>.</summary>
    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    /// <summary>Gets the certificates for https URLs; null uses the OS trust store.</summary>
    public ClientTls? Tls { get; init; }

    /// <summary>Gets the timeout of each attempt, in milliseconds. The default is 30,000.</summary>
    public int RequestTimeoutMs { get; init; } = 30_000;

    /// <summary>
    /// Gets the number of retries after all URLs have failed with a retriable error. The backoff doubles from 250 ms
    /// to 8 s. The default is 3.
    /// </summary>
    public int MaxRetries { get; init; } = 3;

    internal OutboundHttp Outbound { get; init; } = new() { Proxy = HttpClient.DefaultProxy };
}

using System.Net;
using System.Net.Security;
using System.Text;

namespace ActorBroker.Network.Outbound;

/// <summary>
/// Creates the HTTP clients with which services and connectors reach other systems. The clients follow no redirects and store no
/// cookies, so credentials reach only the configured host.
/// </summary>
internal sealed record OutboundHttp
{
    /// <summary>Gets the restrictions on addresses; null if the operator chose the URL.</summary>
    public AddressGuard? Guard { get; init; }

    /// <summary>Gets the TLS settings; null trusts the OS's roots.</summary>
    public SslClientAuthenticationOptions? Tls { get; init; }

    /// <summary>Gets the proxy; null for none. <see cref="HttpClient.DefaultProxy"/> is that of the environment.</summary>
    public IWebProxy? Proxy { get; init; }

    public TimeSpan ConnectTimeout { get; init; } = Timeout.InfiniteTimeSpan;

    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromMinutes(1);

    public SocketsHttpHandler CreateHandler() => new()
    {
        AllowAutoRedirect = false,
        UseCookies = false,
        UseProxy = Proxy is not null,
        Proxy = Proxy is null ? null : Guard?.Protect(Proxy) ?? Proxy,
        SslOptions = Tls ?? new(),
        ConnectCallback = Guard is null ? null : Guard.ConnectAsync,
        ConnectTimeout = ConnectTimeout,
        PooledConnectionIdleTimeout = IdleTimeout,
        PooledConnectionLifetime = TimeSpan.FromMinutes(5), // DNS changes take effect on new connections.
        RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8,
    };

    /// <param name="timeout">The timeout of each request.</param>
    /// <param name="maxResponseBytes">The limit on a buffered response.</param>
    public HttpClient CreateClient(TimeSpan timeout, int maxResponseBytes = int.MaxValue) =>
        new(CreateHandler()) { Timeout = timeout, MaxResponseContentBufferSize = maxResponseBytes };
}

using ActorBroker.Client;

namespace ActorBroker.Cli.Services;

/// <summary>The TLS settings and credentials with which a command calls an HTTP service.</summary>
internal sealed class ServiceAccess
{
    public ClientTls? Tls { get; init; }

    public string? UserName { get; init; }

    public string? Password { get; init; }

    public Func<CancellationToken, ValueTask<string>>? Token { get; init; }

    public static IEnumerable<string> HostsOf(ClientOptions cluster) => cluster.BootstrapServers
        .Split([',', ' '], StringSplitOptions.RemoveEmptyEntries)
        .Select(static server => new Uri($"http://{server.Split("://")[^1]}").Host).Distinct();

    /// <summary>Returns the part of the Kafka settings that is safe to use for an address.</summary>
    public static ServiceAccess Inherit(Uri address, ClientOptions cluster)
    {
        // The Kafka credentials go to no other host, and never cross a network unencrypted.
        var security = HostsOf(cluster).Contains(address.Host) ? cluster.Security : null;
        var sasl = address is { UserInfo: "" } and ({ IsLoopback: true } or { Scheme: "https" }) ? security?.Sasl : null;
        return new() { Tls = security?.Tls, UserName = sasl?.UserName, Password = sasl?.Password, Token = sasl?.Token };
    }
}

using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorBroker.Client;

namespace ActorBroker.Cli.Services;

/// <summary>Finds the URLs of the HTTP services for a command that has only bootstrap servers.</summary>
internal static class ConsoleLocator
{
    private const int DefaultPort = 8080;

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    // The first connection makes a node load its HTTP host.
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Returns the console's default URL on each bootstrap server. The caller must check which cluster responds.</summary>
    public static async Task<string[]> FindAsync(ClientOptions cluster, CancellationToken cancellation)
    {
        string[] hosts = [.. ServiceAccess.HostsOf(cluster)];
        var scheme = cluster.Security?.Tls is { } tls && await UsesTlsAsync(hosts, DefaultPort, tls, cancellation) ? "https" : "http";
        return Array.ConvertAll(hosts, host => $"{scheme}://{host}:{DefaultPort}");
    }

    /// <summary>Returns whether the first host that responds has TLS on a port. That is independent of Kafka's listener.</summary>
    public static async Task<bool> UsesTlsAsync(IEnumerable<string> hosts, int port, ClientTls tls, CancellationToken cancellation)
    {
        using var search = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        bool? result = null;
        await foreach (var probe in Task.WhenEach(hosts.Select(host => ProbeAsync(host.Trim('[', ']'), port, tls, search.Token))))
        {
            result ??= await probe;
            if (result is not null)
            {
                await search.CancelAsync();
            }
        }

        cancellation.ThrowIfCancellationRequested();
        return result ?? false;
    }

    /// <summary>Returns null if the host does not respond. An untrusted certificate counts as TLS, and fails the request.</summary>
    private static async Task<bool?> ProbeAsync(string host, int port, ClientTls tls, CancellationToken cancellation)
    {
        var hasCertificate = false;
        var check = new CertificateCheck(host, tls);
        var options = tls.ToOptions(host, check);
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            hasCertificate = true;
            return check.Accepts(sender, certificate, chain, errors);
        };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        try
        {
            using var client = new TcpClient();
            timeout.CancelAfter(ConnectTimeout);
            await client.ConnectAsync(host, port, timeout.Token);
            timeout.CancelAfter(HandshakeTimeout);
            await using var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsClientAsync(options, timeout.Token);
            return true;
        }
        catch (AuthenticationException)
        {
            return hasCertificate;
        }
        catch (Exception error) when (error is SocketException or IOException or OperationCanceledException)
        {
            return hasCertificate ? true : null;
        }
    }
}

using System.Net;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Http.Access;

/// <summary>Stops pages on other sites from using a browser to reach the host.</summary>
/// <param name="advertised">The names that the node gives to clients and other nodes.</param>
/// <param name="isShared">Whether the operator allows remote clients without a login.</param>
internal sealed class HostCheck(IReadOnlyList<string> names, IEnumerable<string> advertised, bool isShared)
{
    private readonly string[] ownNames = [Dns.GetHostName(), .. advertised];

    /// <summary>Rejects an unknown host name, which could be the result of DNS rebinding. An IP address cannot be rebound.</summary>
    public void CheckHost(HttpRequest request, IPAddress listening)
    {
        var host = request.Host.Host;
        var isKnown = IPAddress.IsValid(host.AsSpan().Trim("[]")) || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            || names.Contains(host, StringComparer.OrdinalIgnoreCase)
            || (!IPAddress.IsLoopback(listening) && ownNames.Contains(host, StringComparer.OrdinalIgnoreCase));

        // No public site has a name without a dot, such as that of a container. A neighbour on the LAN could claim one, so a port that
        // relies on loopback for its protection does not accept it.
        if (!isKnown && (host.Contains('.') || (IPAddress.IsLoopback(listening) && !isShared)))
        {
            throw new ServiceException(
                421, "UNKNOWN_HOST", "This host name is not allowed. Use the node's IP address, or add the name to console.hosts.");
        }
    }

    /// <param name="allowsLinks">Whether other sites may link to the URL. A service's GET can have effects, such as a poll.</param>
    public static void CheckOrigin(HttpRequest request, bool allowsLinks)
    {
        var headers = request.Headers;
        if (IsForeign(headers.Origin, request)
            || (!allowsLinks && ((string?)headers["Sec-Fetch-Site"] is "cross-site" or "same-site" || IsForeign(headers.Referer, request))))
        {
            throw new ServiceException(
                421, "CROSS_ORIGIN", "Requests from other sites are not allowed. A proxy must preserve the Host header.",
                allowsLinks ? null : "To allow a site, see http.cors.allowed-origins.");
        }
    }

    private static bool IsForeign(string? url, HttpRequest request) => !string.IsNullOrEmpty(url)
        && !(Uri.TryCreate(url, UriKind.Absolute, out var from)
            && from.Authority.Equals(AuthorityOf(request.Host, from), StringComparison.OrdinalIgnoreCase));

    /// <summary>A browser omits the scheme's default port.</summary>
    private static string AuthorityOf(HostString host, Uri from) =>
        host.Port is { } port && !(from.IsDefaultPort && port == from.Port) ? $"{host.Host}:{port}" : host.Host;
}

using System.Net;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.WebConsole.Http;

/// <summary>
/// Refuses requests for hosts that the console is not. A page of a stranger may have its name lead to this machine (DNS rebinding), and would then read the console as if it was its own. A name
/// that is an address cannot be rebound, so those are allowed, as are <c>localhost</c> and the names in the settings. A request from another origin is refused as well.
/// </summary>
internal sealed class HostCheck(IPEndPoint address, IReadOnlyList<string> names)
{
    public bool Allows(HttpRequest request)
    {
        var host = request.Host;
        if (!host.HasValue || !IsOurs(host.Host))
        {
            return false;
        }

        var origin = request.Headers.Origin.ToString();
        return origin.Length == 0 || (Uri.TryCreate(origin, UriKind.Absolute, out var from) && from.Authority.Equals(AuthorityOf(host, from), StringComparison.OrdinalIgnoreCase));
    }

    public static Task Refuse(HttpContext context)
    {
        context.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.Body.WriteAsync("The console does not answer to this name. Use its address, or add the name to console.hosts.\n"u8.ToArray(), context.RequestAborted).AsTask();
    }

    /// <summary>A browser leaves out the port that belongs to the scheme.</summary>
    private static string AuthorityOf(HostString host, Uri from) => host.Port is { } port && !(from.IsDefaultPort && port == from.Port) ? $"{host.Host}:{port}" : host.Host;

    private bool IsOurs(string host) =>
        IPAddress.TryParse(host.Trim('[', ']'), out _) || host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || names.Contains(host, StringComparer.OrdinalIgnoreCase)
        || (!IPAddress.IsLoopback(address.Address) && host.Equals(Dns.GetHostName(), StringComparison.OrdinalIgnoreCase));
}

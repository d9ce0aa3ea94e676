using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;
using Akka.Actor;

namespace ActorBroker.Engine.Remoting;

/// <summary>Converts configured hosts and ports to Akka.NET addresses.</summary>
internal static class NodeAddresses
{
    /// <summary>
    /// Returns the address that the node at a host and port gives itself. Akka.NET compares hosts as text, and writes an
    /// IP address in canonical form, with brackets for IPv6.
    /// </summary>
    public static Address Create(string protocol, string system, string host, int port) =>
        new(protocol, system, IPAddress.TryParse(host, out var ip) ? Format(ip) : host, port);

    /// <summary>Returns the address of another node of the same cluster.</summary>
    public static Address PeerAt(this Address self, HostPort peer) => Create(self.Protocol, self.System, peer.Host, peer.Port);

    /// <summary>
    /// Replaces a host name that has only IPv6 addresses with one of them. Akka.NET's transport resolves all names in
    /// one address family, which is IPv4 by default.
    /// </summary>
    /// <exception cref="SocketException">The name cannot be resolved.</exception>
    public static async Task<Address> ResolveIPv6OnlyAsync(Address address, Func<string, Task<IPAddress[]>> resolve)
    {
        if (address.Host is not { } host || IPAddress.TryParse(host, out _))
        {
            return address;
        }

        var found = await resolve(host).ConfigureAwait(false);
        return found.Length > 0 && found.All(static ip => ip.AddressFamily == AddressFamily.InterNetworkV6)
            ? address.WithHost(Format(found[0]))
            : address;
    }

    private static string Format(IPAddress ip) => ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : ip.ToString();
}

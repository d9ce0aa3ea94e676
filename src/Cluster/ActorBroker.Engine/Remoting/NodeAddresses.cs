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

    /// <summary>Replaces a host name with its last IPv4 address, as Akka.NET's transport would, or else with its first address.</summary>
    public static Address WithResolvedHost(this Address address, IPAddress[] addresses) =>
        address.WithHost(Format(addresses.LastOrDefault(static ip => ip.AddressFamily == AddressFamily.InterNetwork) ?? addresses[0]));

    private static string Format(IPAddress ip) => ip.AddressFamily == AddressFamily.InterNetworkV6 ? $"[{ip}]" : ip.ToString();
}

using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;

namespace ActorBroker.Network;

/// <summary>Opens sockets that listen.</summary>
public static class ListeningSocket
{
    /// <summary>Takes a port. Without a host it is that of all addresses of this machine.</summary>
    /// <param name="backlog">How many connections may wait until they are accepted.</param>
    /// <exception cref="SocketException">The address is taken, or not one of this machine.</exception>
    public static Socket Open(HostPort address, int backlog)
    {
        var ip = address.Host.Length == 0 ? IPAddress.Any : IPAddress.TryParse(address.Host, out var given) ? given : Dns.GetHostAddresses(address.Host)[0];
        return Open(new IPEndPoint(ip, address.Port), backlog);
    }

    /// <summary>Takes a port at an address. All addresses of IPv6 include those of IPv4.</summary>
    /// <inheritdoc cref="Open(HostPort, int)"/>
    public static Socket Open(IPEndPoint address, int backlog)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.Address.Equals(IPAddress.IPv6Any))
            {
                socket.DualMode = true;
            }

            // The runtime sets SO_REUSEADDR itself on Unix, so that a restart need not wait for old connections. Setting ReuseAddress here would also
            // set SO_REUSEPORT, and two brokers could share the port.
            socket.Bind(address);
            socket.Listen(backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

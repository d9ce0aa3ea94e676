using System.Net;
using System.Net.Sockets;
using ActorBroker.Model.Options;

namespace ActorBroker.Network;

/// <summary>Opens sockets that listen for what is no client of Kafka's.</summary>
public static class ListeningSocket
{
    /// <summary>Takes a port. Without a host it is that of all addresses of this machine.</summary>
    /// <param name="backlog">How many connections may wait until they are accepted.</param>
    /// <exception cref="SocketException">The address is taken, or not one of this machine.</exception>
    public static Socket Open(HostPort address, int backlog)
    {
        var ip = address.Host.Length == 0 ? IPAddress.Any : IPAddress.TryParse(address.Host, out var given) ? given : Dns.GetHostAddresses(address.Host)[0];
        var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(ip, address.Port));
            TcpPacing.TurnOffForLoopback(socket, ip);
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

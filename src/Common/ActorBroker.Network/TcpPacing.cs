using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Network;

/// <summary>
/// Lets an application turn off BBR's pacing on its own loopback sockets. Retained for compatibility: the broker and the client
/// use the operating system's congestion control.
/// </summary>
public static class TcpPacing
{
    /// <summary>Linux's TCP_CONGESTION, a name of up to 16 bytes.</summary>
    private const int TcpCongestion = 13;
    private const int NameBytes = 16;

    /// <summary>Gives a socket for a loopback address Reno in the place of BBR; every user of Linux may choose that one. All other sockets stay as they are, and so does this one if the system refuses.</summary>
    /// <param name="socket">Before it listens or connects: a connection that has begun with BBR keeps some of its pacing. Accepted connections are like their listener.</param>
    /// <param name="address">Where it will listen, or connect to.</param>
    public static void TurnOffForLoopback(Socket socket, IPAddress address)
    {
        if (!OperatingSystem.IsLinux() || !IPAddress.IsLoopback(address))
        {
            return;
        }

        try
        {
            Span<byte> name = stackalloc byte[NameBytes];
            if (name[..socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpCongestion, name)].StartsWith("bbr"u8))
            {
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpCongestion, "reno"u8);
            }
        }
        catch (SocketException)
        {
            // It works with pacing too.
        }
    }
}

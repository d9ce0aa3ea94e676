using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Network;

/// <summary>
/// Where Linux's congestion control is BBR, a timer spaces the segments of each connection so that they fill no queue on their way. The loopback has no such queue: the timers cost more than
/// the segments, and the rate that BBR finds is half of what is possible. See docs/decisions/0023-no-pacing-on-the-loopback.md.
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

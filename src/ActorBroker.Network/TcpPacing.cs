using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Network;

/// <summary>
/// Where Linux's congestion control is BBR, a timer spaces the segments of each connection so that they fill no queue on their way. Within one machine there is no such queue: the timers cost more than
/// the segments, and the rate that BBR finds is half of what is possible. See docs/decisions/0023-no-pacing-within-a-machine.md.
/// </summary>
public static class TcpPacing
{
    private const int TcpLevel = 6;

    /// <summary>Linux's TCP_CONGESTION, a name of up to 16 bytes.</summary>
    private const int TcpCongestion = 13;
    private const int NameBytes = 16;

    /// <summary>Gives a connection whose other end is on this machine Reno in the place of BBR; every user of Linux may choose that one. All other connections stay as they are.</summary>
    /// <param name="socket">Connected. If it has ended or the system refuses, nothing happens.</param>
    public static void TurnOffWithinMachine(Socket socket)
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        try
        {
            Span<byte> name = stackalloc byte[NameBytes];
            if (name[..socket.GetRawSocketOption(TcpLevel, TcpCongestion, name)].StartsWith("bbr"u8)
                && socket is { LocalEndPoint: IPEndPoint local, RemoteEndPoint: IPEndPoint remote } && IsWithinMachine(local.Address, remote.Address))
            {
                socket.SetRawSocketOption(TcpLevel, TcpCongestion, "reno"u8);
            }
        }
        catch (SocketException)
        {
            // It works with pacing too, and who uses it next hears if it has ended.
        }
    }

    /// <summary>Who connects to an address of its own machine is given that same address for its end, or one of the loopback.</summary>
    internal static bool IsWithinMachine(IPAddress local, IPAddress remote) => IPAddress.IsLoopback(remote) || remote.Equals(local);
}

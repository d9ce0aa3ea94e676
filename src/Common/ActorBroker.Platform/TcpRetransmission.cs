using System.Net.Sockets;

namespace ActorBroker.Platform;

/// <summary>Limits TCP's exponential backoff, which would stretch a blip of 4 s to more than 6 s. Only Linux has these options.</summary>
internal static class TcpRetransmission
{
    private const int UserTimeout = 18;
    private const int RtoMaxMs = 44;

    /// <summary>The lowest value that Linux accepts.</summary>
    private const int MaxIntervalMs = 1000;

    /// <summary>Makes a socket retransmit at least once per second (TCP_RTO_MAX_MS). It has no effect before Linux 6.15.</summary>
    public static void LimitInterval(Socket socket) => TrySet(socket, RtoMaxMs, MaxIntervalMs);

    /// <summary>Breaks the connection when sent bytes stay unacknowledged for a time (TCP_USER_TIMEOUT).</summary>
    public static void LimitUnacknowledged(Socket socket, TimeSpan limit) => TrySet(socket, UserTimeout, (int)limit.TotalMilliseconds);

    private static void TrySet(Socket socket, int option, int value)
    {
        try
        {
            if (OperatingSystem.IsLinux())
            {
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, option, BitConverter.GetBytes(value));
            }
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.ProtocolOption)
        {
            // An older kernel keeps its backoff.
        }
    }
}

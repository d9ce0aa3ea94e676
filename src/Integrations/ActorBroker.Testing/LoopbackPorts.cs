using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Testing;

/// <summary>
/// Ports of 127.0.0.1 for nodes that have to know theirs before they start. They lie below those that Linux gives to outgoing connections: one of those may be taken between the look and the start.
/// No process is given one twice, until all were.
/// </summary>
internal static class LoopbackPorts
{
    private const int First = 10_000;
    private const int End = 32_000;

    private static int next = Random.Shared.Next(First, End);

    /// <exception cref="IOException">No port is free.</exception>
    public static int Take()
    {
        for (var attempt = First; attempt < End; attempt++)
        {
            var port = First + (int)((uint)Interlocked.Increment(ref next) % (End - First));
            if (IsFree(port))
            {
                return port;
            }
        }

        throw new IOException($"No free port on 127.0.0.1 between {First} and {End}.");
    }

    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            socket.Listen(1);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}

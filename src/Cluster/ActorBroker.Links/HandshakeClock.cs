using System.Diagnostics;
using System.Net.Sockets;

namespace ActorBroker.Links;

/// <summary>One limit of time for all that is said on a socket before two nodes accept each other.</summary>
internal sealed class HandshakeClock(Socket socket, TimeSpan limit)
{
    private readonly long began = Stopwatch.GetTimestamp();

    /// <summary>The next call of the socket may take what is left.</summary>
    /// <exception cref="IOException">Nothing is left.</exception>
    public void Bound()
    {
        var left = (int)(limit - Stopwatch.GetElapsedTime(began)).TotalMilliseconds;
        (socket.ReceiveTimeout, socket.SendTimeout) = left > 0 ? (left, left) : throw new IOException($"the handshake took longer than {limit.TotalSeconds} s");
    }
}

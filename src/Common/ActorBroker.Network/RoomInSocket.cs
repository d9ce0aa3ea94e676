using System.Net.Sockets;

namespace ActorBroker.Network;

/// <summary>
/// Lets the thread that sends wait a moment until a full socket has room again. A client that reads fast makes room within a tenth of a millisecond: to be told so by the
/// runtime's notifications wakes two threads each time, and by then the client has nothing left to read and sleeps as well.
/// </summary>
internal static class RoomInSocket
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(1);

    /// <summary>After a client was slow nobody waits for so long, so that slow clients do not keep threads from others.</summary>
    private const int PauseMs = 10;

    /// <summary>Threads that may wait at the same time; others let the runtime tell them.</summary>
    private static readonly int MostWaiting = Math.Max(1, Environment.ProcessorCount / 2);

    private static int waiting;
    private static long pausedUntilMs;

    /// <summary>Whether there is room now, or something else that the next call will tell.</summary>
    public static bool TryAwait(Socket socket)
    {
        if (Environment.TickCount64 < Volatile.Read(ref pausedUntilMs))
        {
            return false;
        }

        try
        {
            if (Interlocked.Increment(ref waiting) > MostWaiting)
            {
                return false;
            }

            var hasRoom = socket.Poll(Patience, SelectMode.SelectWrite);
            if (!hasRoom)
            {
                Volatile.Write(ref pausedUntilMs, Environment.TickCount64 + PauseMs);
            }

            return hasRoom;
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }
}

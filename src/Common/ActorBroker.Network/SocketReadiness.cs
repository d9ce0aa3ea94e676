using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Threading.Tasks.Sources;

namespace ActorBroker.Network;

/// <summary>Waits until one socket has something to receive. One may wait at a time.</summary>
internal sealed class SocketReadiness(SafeHandle socket) : IValueTaskSource, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<bool> told;
    private bool isKnown;
    private bool hasEnded;
    private int isAwaited;

    public SocketReadiness(Socket socket)
        : this(socket.SafeHandle)
    {
    }

    /// <summary>Gets the group that polls the socket; null for the shared polling threads.</summary>
    public SocketWatch.Group? Group { get; init; }

    /// <summary>The system's number of the socket.</summary>
    public int Number { get; } = (int)socket.DangerousGetHandle();

    /// <summary>Completes when there is something to receive, or the connection ended; rarely without either.</summary>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    /// <exception cref="IOException">The system watches no more sockets.</exception>
    [SupportedOSPlatform("linux")]
    public ValueTask WaitAsync()
    {
        // With End: a socket that is closed between being armed and being told would be awaited for ever.
        lock (this)
        {
            ObjectDisposedException.ThrowIf(hasEnded, socket);
            told.Reset();
            Volatile.Write(ref isAwaited, 1);
            if (Group is null || !isKnown)
            {
                SocketWatch.Arm(this, socket, isNew: !isKnown);
            }

            isKnown = true;
            return new ValueTask(this, told.Version);
        }
    }

    /// <summary>Lets who waits go on: on this thread, or in the pool.</summary>
    public void Tell(bool here)
    {
        if (Interlocked.Exchange(ref isAwaited, 0) == 0)
        {
            return;
        }

        if (here)
        {
            told.SetResult(true);
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <summary>Continues the reader. Without one, the socket leaves its group's set until the next wait.</summary>
    [SupportedOSPlatform("linux")]
    public void TellFromGroup()
    {
        lock (this)
        {
            if (isAwaited == 0)
            {
                if (isKnown && !hasEnded)
                {
                    isKnown = false;
                    Group!.Exclude(socket);
                }

                return;
            }
        }

        Tell(here: true);
    }

    /// <summary>The socket is about to be closed: who waits finds out.</summary>
    public void End()
    {
        lock (this)
        {
            hasEnded = true;
        }

        SocketWatch.Forget(this);
        Tell(here: false);
    }

    void IThreadPoolWorkItem.Execute() => told.SetResult(true);

    void IValueTaskSource.GetResult(short token) => told.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => told.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) => told.OnCompleted(continuation, state, token, flags);
}

using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Network;

/// <summary>
/// Hears from the system which sockets have something to receive, each once and only after somebody asked (epoll(7) with EPOLLONESHOT). The runtime hears of every message to a socket that was awaited
/// once, and wakes two threads for it, also while another one waits for just this message.
/// </summary>
/// <remarks>
/// A few threads watch. The one that hears of a socket serves it itself as long as another one still watches, which saves waking a thread of the pool; the last one leaves that to the pool,
/// so that no socket waits behind a slow one. See docs/decisions/0022-who-hears-of-a-socket-serves-it.md.
/// </remarks>
internal static partial class SocketWatch
{
    private const int Add = 1;
    private const int Change = 3;
    private const int CloseOnExec = 0x80000;
    private const int Interrupted = 4;

    /// <summary>Something to receive, or the end of it, once.</summary>
    private const uint Readable = 0x1 | 0x2000 | OneShot;

    private const uint OneShot = 1u << 30;

    private const int MostEvents = 256;

    /// <summary>The events and a number of ours, which has no gap before it on x86.</summary>
    private static readonly int NumberAt = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 4 : 8;

    private static readonly int EventBytes = NumberAt + sizeof(long);

    private static readonly CountedLock Gate = new();

    /// <summary>By the system's number of the socket.</summary>
    private static SocketReadiness?[] sockets = new SocketReadiness?[256];

    /// <summary>With fewer, messages that overlap would go to the thread pool, even on two CPUs.</summary>
    private const int Threads = 4;

    /// <summary>The system's number of the list of sockets; made for the first one.</summary>
    private static int queue = -1;

    /// <summary>Threads that serve a socket.</summary>
    private static int serving;

    /// <summary>Where it is not, the runtime tells of data.</summary>
    [SupportedOSPlatformGuard("linux")]
    public static bool IsThere => SystemLibrary.IsLinux;

    /// <summary>Has a socket told once, now or when there is something to receive.</summary>
    /// <exception cref="IOException">The system refuses.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    [SupportedOSPlatform("linux")]
    public static void Arm(SocketReadiness socket, SafeHandle handle, bool isNew)
    {
        if (isNew)
        {
            Enter(socket);
        }

        Span<byte> request = stackalloc byte[EventBytes];
        MemoryMarshal.Write(request, Readable);
        MemoryMarshal.Write(request[NumberAt..], (long)socket.Number);
        if (socket.Group is { } group)
        {
            MemoryMarshal.Write(request, Readable & ~OneShot);
            group.Include(handle, request);
        }
        else if (Control(queue, isNew ? Add : Change, handle, ref MemoryMarshal.GetReference(request)) != 0)
        {
            throw Refused();
        }
    }

    /// <summary>The socket is about to be closed.</summary>
    public static void Forget(SocketReadiness socket)
    {
        using (Gate.Enter())
        {
            if (socket.Number < sockets.Length && sockets[socket.Number] == socket)
            {
                sockets[socket.Number] = null;
            }
        }
    }

    [SupportedOSPlatform("linux")]
    private static void Enter(SocketReadiness socket)
    {
        using (Gate.Enter())
        {
            if (queue < 0)
            {
                Begin();
            }

            if (socket.Number >= sockets.Length)
            {
                var more = new SocketReadiness?[Math.Max(socket.Number + 1, 2 * sockets.Length)];
                sockets.CopyTo(more, 0);
                Volatile.Write(ref sockets, more);
            }

            sockets[socket.Number] = socket;
        }
    }

    [SupportedOSPlatform("linux")]
    private static void Begin()
    {
        queue = Create(CloseOnExec) is >= 0 and var made ? made : throw Refused();
        for (var i = 0; i < Threads; i++)
        {
            new Thread(Run) { IsBackground = true, Name = "socket watch" }.UnsafeStart();
        }
    }

    [SupportedOSPlatform("linux")]
    private static void Run()
    {
        var events = new byte[MostEvents * EventBytes];
        while (true)
        {
            var count = Wait(queue, ref events[0], MostEvents, -1);
            if (count < 0 && Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw Refused();
            }

            for (var i = 0; i < count; i++)
            {
                Tell((int)BitConverter.ToInt64(events, (i * EventBytes) + NumberAt), isAlone: count == 1);
            }
        }
    }

    /// <param name="isAlone">Of several, the pool shares the work.</param>
    private static void Tell(int number, bool isAlone)
    {
        var here = Interlocked.Increment(ref serving) < Threads && isAlone && ThreadPool.PendingWorkItemCount == 0;
        Volatile.Read(ref sockets)[number]?.Tell(here);
        Interlocked.Decrement(ref serving);
    }

    private static IOException Refused() => new($"failed to register the socket for polling: {Marshal.GetLastPInvokeErrorMessage()}");

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int queue, int operation, SafeHandle socket, ref byte request);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(int queue, ref byte events, int mostEvents, int timeoutMs);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeHandle queue, int operation, SafeHandle socket, ref byte request);

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int Wait(SafeHandle queue, ref byte events, int maxEvents, int timeoutMs);
}

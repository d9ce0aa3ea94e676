using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Network;

internal static partial class SocketWatch
{
    private const int Remove = 2;

    /// <summary>Takes a socket that is not awaited away from the shared polling threads, if they know it.</summary>
    [SupportedOSPlatform("linux")]
    public static void Leave(SafeHandle socket)
    {
        byte unused = 0;
        _ = Control(queue, Remove, socket, ref unused);
    }

    /// <summary>The sockets of one actor, in a nested epoll set. While the actor is busy, their input wakes no thread.</summary>
    /// <remarks>The set is level-triggered, so a reader that keeps up needs no system call to wait again.</remarks>
    internal sealed class Group : IDisposable
    {
        private readonly byte[] events = new byte[MostEvents * EventBytes];
        private readonly SafeFileHandle set;
        private readonly SocketReadiness readiness;

        /// <exception cref="IOException">The process has no descriptor left.</exception>
        [SupportedOSPlatform("linux")]
        public Group()
        {
            set = new(Create(CloseOnExec) is >= 0 and var number ? number : throw Refused(), ownsHandle: true);
            readiness = new(set);
        }

        /// <summary>Completes when an awaited socket has input, or the group is disposed.</summary>
        /// <exception cref="ObjectDisposedException">The group is disposed.</exception>
        [SupportedOSPlatform("linux")]
        public ValueTask WaitAsync() => readiness.WaitAsync();

        /// <summary>Continues the readers of the sockets that have input, on the calling thread.</summary>
        /// <returns>Whether more sockets may have input than one call handles.</returns>
        /// <exception cref="ObjectDisposedException">The group is disposed.</exception>
        [SupportedOSPlatform("linux")]
        public bool Poll()
        {
            var count = Math.Max(0, Wait(set, ref events[0], MostEvents, timeoutMs: 0));
            for (var index = 0; index < count; index++)
            {
                var number = (int)BitConverter.ToInt64(events, (index * EventBytes) + NumberAt);

                // The number may belong to a new socket by now.
                if (Volatile.Read(ref sockets)[number] is { } socket && socket.Group == this)
                {
                    socket.TellFromGroup();
                }
            }

            return count == MostEvents;
        }

        [SupportedOSPlatform("linux")]
        public void Include(SafeHandle socket, Span<byte> request)
        {
            if (Control(set, Add, socket, ref MemoryMarshal.GetReference(request)) != 0)
            {
                throw Refused();
            }
        }

        [SupportedOSPlatform("linux")]
        public void Exclude(SafeHandle socket)
        {
            byte unused = 0;
            _ = Control(set, Remove, socket, ref unused);
        }

        public void Dispose()
        {
            readiness.End();
            set.Dispose();
        }
    }
}

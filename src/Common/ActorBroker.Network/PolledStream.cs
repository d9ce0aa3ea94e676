using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Network;

/// <summary>A socket's stream whose reads continue on the polling thread. It owns the socket. One read may be in progress.</summary>
[SupportedOSPlatform("linux")]
internal sealed partial class PolledStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private const int Peek = 0x2;
    private const int DoNotWait = 0x40;
    private const int Interrupted = 4;
    private const int WouldBlock = 11;

    /// <summary>TLS and WebSocket read until they have a payload, so a client that sends none could otherwise hold the thread.</summary>
    private const int MaxReadsWithoutWait = 64;

    private readonly CountedLock gate = new();
    private SocketReadiness readiness = SystemLibrary.IsLinux ? new(socket) : throw new PlatformNotSupportedException();
    private bool isDisposed;
    private int readsWithoutWait;

    /// <summary>Whether the last read has emptied the socket, so that the next one waits before it tries.</summary>
    private bool isDrained;

    /// <summary>Lets a group poll the socket from now on. No read may be in progress.</summary>
    public void Join(SocketWatch.Group group)
    {
        using (gate.Enter())
        {
            if (!isDisposed)
            {
                readiness.End();
                SocketWatch.Leave(Socket.SafeHandle);
                readiness = new(Socket) { Group = group };
            }
        }
    }

    /// <summary>Reads at least one byte, or none at the end. With an empty buffer, it only waits for input.</summary>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken)
        : !isDrained && readsWithoutWait < MaxReadsWithoutWait && TryRead(buffer.Span) is >= 0 and var count ? new(count)
        : WaitAndReadAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            using (gate.Enter())
            {
                isDisposed = true;
                readiness.End();
            }
        }

        base.Dispose(disposing);
    }

    [SupportedOSPlatform("linux")]
    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(SafeHandle socket, Span<byte> buffer, nuint count, int flags);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> WaitAndReadAsync(Memory<byte> buffer, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                var waiting = readiness.WaitAsync();
                using (cancellation.UnsafeRegister(static state => ((SocketReadiness)state!).Tell(here: false), readiness))
                {
                    await waiting.ConfigureAwait(false);
                }

                cancellation.ThrowIfCancellationRequested();
                isDrained = false;
                readsWithoutWait = 0;
                if ((buffer.IsEmpty ? 0 : TryRead(buffer.Span)) is >= 0 and var count)
                {
                    return count;
                }
            }
        }
        catch (ObjectDisposedException error)
        {
            throw new IOException("Failed to read from the connection: it is closed.", error);
        }
    }

    /// <returns>The number of bytes; -1 if there is no input yet.</returns>
    private int TryRead(Span<byte> buffer)
    {
        var target = buffer.IsEmpty ? stackalloc byte[1] : buffer;
        var count = (int)Receive(Socket.SafeHandle, target, (nuint)target.Length, buffer.IsEmpty ? DoNotWait | Peek : DoNotWait);
        if (count < 0 && Marshal.GetLastPInvokeError() is not (WouldBlock or Interrupted))
        {
            throw new IOException($"Failed to read from the connection: {Marshal.GetLastPInvokeErrorMessage()}.");
        }

        readsWithoutWait++;
        isDrained = count != 0 && count < buffer.Length;
        return Math.Min(count, buffer.Length);
    }
}

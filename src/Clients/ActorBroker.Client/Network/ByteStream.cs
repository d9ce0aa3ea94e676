using System.Net.Sockets;
using ActorBroker.Network;

namespace ActorBroker.Client;

/// <summary>The bytes of a connection, as they are or encrypted. One may send while another receives. Fails with <see cref="IOException"/>, <see cref="SocketException"/> or <see cref="ObjectDisposedException"/>.</summary>
internal abstract class ByteStream : IDisposable
{
    /// <summary>Waits for bytes; 0 when the peer closed the connection.</summary>
    public abstract ValueTask<int> ReceiveAsync(Memory<byte> buffer);

    /// <summary>Whether a thread can wait for bytes itself: <see cref="AwaitData"/> and <see cref="TryReceive"/>.</summary>
    public virtual bool CanAwait => false;

    /// <summary>Waits on the calling thread, while nobody else receives; false when nothing came in time.</summary>
    public virtual bool AwaitData(TimeSpan limit) => false;

    /// <summary>Receives what is there; 0 when the peer closed the connection, -1 when nothing is there.</summary>
    public virtual int TryReceive(Memory<byte> buffer) => -1;

    /// <summary>Sends all bytes, in order. Changes the list.</summary>
    public abstract Task SendAllAsync(List<ArraySegment<byte>> buffers);

    public abstract void Dispose();
}

/// <summary>Plain text: gathered writes straight from the buffers. A few bytes are put together first, which costs less than telling the kernel of each piece.</summary>
/// <param name="busyPolls">See <see cref="ClientOptions.EnableBusyPolling"/>.</param>
internal sealed class SocketByteStream(Socket socket, bool busyPolls) : ByteStream
{
    private const int MaxGatheredBytes = 4 << 20;

    private readonly byte[] gathered = new byte[4 * 1024];
    private readonly SocketTransport? receiving = busyPolls ? new SocketTransport(socket) : null;

    public override bool CanAwait => receiving is not null;

    private SocketTransport Receiving => receiving ?? throw new InvalidOperationException("Busy polling is not enabled.");

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) =>
        receiving is null ? socket.ReceiveAsync(buffer, SocketFlags.None) : receiving.ReceiveAsync(buffer);

    public override bool AwaitData(TimeSpan limit) => Receiving.AwaitData(limit);

    public override int TryReceive(Memory<byte> buffer) => Receiving.TryReceive(buffer);

    public override async Task SendAllAsync(List<ArraySegment<byte>> buffers)
    {
        Gather(buffers);

        // After a gathered write, the socket references the arrays until the next one.
        var isHuge = buffers.Exists(static buffer => buffer.Count > MaxGatheredBytes);
        var next = 0;
        while (next < buffers.Count)
        {
            var rest = next == 0 ? buffers : buffers.GetRange(next, buffers.Count - next);
            var sent = rest.Count == 1 || isHuge
                ? await socket.SendAsync(rest[0].AsMemory(), SocketFlags.None).ConfigureAwait(false)
                : await socket.SendAsync(rest, SocketFlags.None).ConfigureAwait(false);
            while (next < buffers.Count && (sent > 0 || buffers[next].Count == 0))
            {
                if (sent >= buffers[next].Count)
                {
                    sent -= buffers[next].Count;
                    next++;
                }
                else
                {
                    buffers[next] = buffers[next].Slice(sent);
                    sent = 0;
                }
            }
        }
    }

    public override void Dispose()
    {
        try
        {
            // Without a shutdown, .NET resets a connection that has a pending receive.
            socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }

        receiving?.Dispose();
        socket.Dispose();
    }

    private void Gather(List<ArraySegment<byte>> buffers)
    {
        if (buffers.Count < 2)
        {
            return;
        }

        var length = 0;
        foreach (var buffer in buffers)
        {
            if (buffer.Count > gathered.Length - length)
            {
                return;
            }

            buffer.AsSpan().CopyTo(gathered.AsSpan(length));
            length += buffer.Count;
        }

        buffers.Clear();
        buffers.Add(new ArraySegment<byte>(gathered, 0, length));
    }
}

/// <summary>TLS, or what else is no socket. Small pieces are put together first: in TLS each write becomes a record of its own, with its own encryption and system call.</summary>
internal sealed class GatheringByteStream(Stream stream) : ByteStream
{
    /// <summary>As much as one record of TLS takes.</summary>
    private readonly byte[] gathered = new byte[16 * 1024];

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) => stream.ReadAsync(buffer);

    public override async Task SendAllAsync(List<ArraySegment<byte>> buffers)
    {
        var length = 0;
        foreach (var buffer in buffers)
        {
            if (length > 0 && buffer.Count > gathered.Length - length)
            {
                await stream.WriteAsync(gathered.AsMemory(0, length)).ConfigureAwait(false);
                length = 0;
            }

            if (buffer.Count > gathered.Length)
            {
                await stream.WriteAsync(buffer.AsMemory()).ConfigureAwait(false);
                continue;
            }

            buffer.AsSpan().CopyTo(gathered.AsSpan(length));
            length += buffer.Count;
        }

        if (length > 0)
        {
            await stream.WriteAsync(gathered.AsMemory(0, length)).ConfigureAwait(false);
        }
    }

    public override void Dispose() => stream.Dispose();
}

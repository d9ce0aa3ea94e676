using System.Buffers;
using System.Runtime.CompilerServices;

namespace ActorBroker.Network.Tls;

/// <summary>
/// Receives encrypted bytes in larger pieces than .NET's TLS asks for, which is one record of at most 16 KiB at a time: of a large request that saves most system calls.
/// It has memory only while there are bytes in it, and never while it waits.
/// </summary>
internal sealed class ReadAhead(SocketTransport socket)
{
    private const int Bytes = 128 * 1024;

    private byte[] buffer = [];
    private int start;
    private int end;

    public bool IsEmpty => start == end;

    /// <summary>Takes what is there, or receives and takes. One thread at a time.</summary>
    /// <param name="destination">Not empty.</param>
    /// <returns>Bytes taken; 0 at the end of the connection.</returns>
    public ValueTask<int> ReadAsync(Memory<byte> destination) =>
        !IsEmpty || TryFill() ? new ValueTask<int>(Take(destination.Span)) : AwaitAsync(destination);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> AwaitAsync(Memory<byte> destination)
    {
        do
        {
            await socket.WaitForDataAsync().ConfigureAwait(false);
        }
        while (!TryFill());

        return Take(destination.Span);
    }

    /// <summary>False when nothing is there yet; true also at the end, with nothing in the buffer.</summary>
    private bool TryFill()
    {
        var empty = ArrayPool<byte>.Shared.Rent(Bytes);
        var received = -1;
        try
        {
            received = socket.TryReceive(empty);
            return received >= 0;
        }
        finally
        {
            if (received > 0)
            {
                (buffer, start, end) = (empty, 0, received);
            }
            else
            {
                ArrayPool<byte>.Shared.Return(empty);
            }
        }
    }

    private int Take(Span<byte> destination)
    {
        var count = Math.Min(destination.Length, end - start);
        buffer.AsSpan(start, count).CopyTo(destination);
        start += count;
        if (IsEmpty && buffer.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = [];
        }

        return count;
    }
}

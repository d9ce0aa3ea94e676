using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Node.Gateway;

/// <summary>One bounded direction of an in-process connection, for one reader and one writer. It holds no buffer while empty.</summary>
internal sealed class BytePipe
{
    private const int ChunkBytes = 64 * 1024;
    private const int PauseBytes = 512 * 1024;

    private static readonly PipeOptions Options = new(
        pauseWriterThreshold: PauseBytes, resumeWriterThreshold: PauseBytes / 2, useSynchronizationContext: false);

    private readonly Pipe pipe = new(Options);
    private volatile bool isClosed;

    public bool IsClosed => isClosed;

    /// <summary>Returns the number of bytes read, 0 at the end of the stream, or -1 if no data is available yet.</summary>
    public int TryRead(Span<byte> destination)
    {
        // The flag is read first, so that bytes written just before the close are not lost.
        var withoutData = isClosed ? 0 : -1;
        if (!pipe.Reader.TryRead(out var read))
        {
            return withoutData;
        }

        var count = (int)Math.Min(destination.Length, read.Buffer.Length);
        var bytes = read.Buffer.Slice(0, count);
        bytes.CopyTo(destination);
        pipe.Reader.AdvanceTo(bytes.End);
        return count > 0 ? count : withoutData;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WaitForDataAsync(CancellationToken cancellation)
    {
        if (!isClosed)
        {
            var read = await pipe.Reader.ReadAsync(cancellation).ConfigureAwait(false);
            pipe.Reader.AdvanceTo(read.Buffer.Start);
        }
    }

    /// <summary>Reads like a socket: an empty destination only waits for data.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellation)
    {
        int count;
        while ((count = TryRead(destination.Span)) < 0)
        {
            await WaitForDataAsync(cancellation).ConfigureAwait(false);
            if (destination.IsEmpty)
            {
                return 0;
            }
        }

        return count;
    }

    /// <exception cref="IOException">The pipe is closed.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        while (!bytes.IsEmpty)
        {
            var chunk = NextChunk(bytes.Length);
            bytes[..chunk.Length].CopyTo(chunk);
            bytes = bytes[chunk.Length..];
            pipe.Writer.Advance(chunk.Length);
            await pipe.Writer.FlushAsync(cancellation).ConfigureAwait(false);
        }
    }

    /// <exception cref="IOException">The pipe is closed, or the file is too short.</exception>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask WriteFileAsync(SafeFileHandle file, long position, long count)
    {
        for (var end = position + count; position < end;)
        {
            var read = RandomAccess.Read(file, NextChunk(end - position).Span, position);
            position += read > 0 ? read : throw new EndOfStreamException($"the file ends {end - position} bytes before the range does");
            pipe.Writer.Advance(read);
            await pipe.Writer.FlushAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Fails further writes, and ends the stream after the buffered bytes. Any thread may call it.</summary>
    public void Close()
    {
        // Completing the pipe instead would recycle buffers that another thread may still be copying.
        isClosed = true;
        pipe.Reader.CancelPendingRead();
        pipe.Writer.CancelPendingFlush();
    }

    private Memory<byte> NextChunk(long remaining)
    {
        var size = (int)Math.Min(remaining, ChunkBytes);
        return isClosed ? throw new IOException("the in-process connection is closed") : pipe.Writer.GetMemory(size)[..size];
    }
}

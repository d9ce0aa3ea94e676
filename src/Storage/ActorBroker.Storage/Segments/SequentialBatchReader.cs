using System.Buffers;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>Reads a range of a segment from front to back in large pieces and gives its batches whole. It says why it ended early; what a checksum says
/// is for the caller.</summary>
internal sealed class SequentialBatchReader : IDisposable
{
    private const int BufferSize = 1024 * 1024;

    private readonly LogFile log;
    private readonly IFile file;
    private readonly long end;
    private byte[] buffer;
    private int at;
    private int filled;

    /// <param name="start">Position of a batch.</param>
    /// <param name="end">Position behind the last batch.</param>
    public SequentialBatchReader(LogFile log, long start, long end)
    {
        this.log = log;
        file = log.Acquire(FileOpenMode.OpenOrCreate);
        this.end = end;
        NextPosition = start;
        buffer = ArrayPool<byte>.Shared.Rent((int)Math.Min(BufferSize, Math.Max(BatchHeader.MaxSize, end - start)));
    }

    /// <summary>Where the current batch starts.</summary>
    public long Position { get; private set; }

    /// <summary>Where the batch after the current one starts.</summary>
    public long NextPosition { get; private set; }

    public BatchHeader Header { get; private set; }

    /// <summary>Exactly the current batch; valid until the next move.</summary>
    public ReadOnlySpan<byte> Batch => buffer.AsSpan(at - Header.Size, Header.Size);

    /// <summary>Why there is no batch at <see cref="NextPosition"/>, where one must be; null at the end of the range.</summary>
    public string? Problem { get; private set; }

    public bool MoveNext()
    {
        if (NextPosition >= end)
        {
            return false;
        }

        if (filled - at < BatchHeader.MaxSize)
        {
            Fill(BatchHeader.MaxSize);
        }

        if (!BatchHeader.TryRead(buffer.AsSpan(at, filled - at), out var header))
        {
            Problem = "no batch header";
            return false;
        }
        if (header.Size > end - NextPosition)
        {
            Problem = $"a batch of {header.Size} bytes of which {end - NextPosition} are present";
            return false;
        }
        if (filled - at < header.Size)
        {
            Fill(header.Size);
        }

        if (filled - at < header.Size)
        {
            Problem = "the file ends inside a batch";
            return false;
        }
        Header = header;
        Position = NextPosition;
        NextPosition += header.Size;
        at += header.Size;
        return true;
    }

    public void Dispose()
    {
        log.Release();
        ArrayPool<byte>.Shared.Return(buffer);
        buffer = [];
    }

    private void Fill(int wanted)
    {
        var rest = buffer.AsSpan(at, filled - at);
        if (buffer.Length < wanted)
        {
            var larger = ArrayPool<byte>.Shared.Rent(wanted);
            rest.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = larger;
        }
        else
        {
            rest.CopyTo(buffer);
        }
        filled = rest.Length;
        at = 0;
        var missing = (int)Math.Min(buffer.Length - filled, end - NextPosition - filled);
        filled += file.Read(buffer.AsSpan(filled, missing), NextPosition + filled);
    }
}

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using ActorBroker.Records;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Segments;

/// <summary>Walks the batch headers of a range of a segment file without reading the records, through a small window: one read of the file
/// serves all small batches that start in it.</summary>
internal ref struct HeaderScanner(LogFile file, long start, long end, Span<byte> window)
{
    /// <summary>A good size for the window.</summary>
    public const int WindowSize = 4096;

    /// <summary>The batch size from which a system call for each header costs less than copying the records between them.</summary>
    public const int MinSkippedBytes = 8192;

    /// <summary>Holds a transaction marker and the header after it.</summary>
    private const int ShortReadBytes = 160;

    private readonly Span<byte> window = window;
    private long windowStart;
    private int windowLength;
    private long next = start;

    /// <summary>Gets a source of headers that saves reads of the file; null for none.</summary>
    public IndexedHeaders? Indexed { get; init; }

    /// <summary>Where the current batch starts in the file.</summary>
    public long Position { get; private set; }

    public BatchHeader Header { get; private set; }

    /// <summary>Where the batch after the current one starts.</summary>
    public readonly long NextPosition => next;

    /// <summary>Whether the walk ended before the end of the range, at <see cref="NextPosition"/>, since no whole batch is there.</summary>
    public bool IsBroken { get; private set; }

    public bool MoveNext()
    {
        if (next >= end || IsBroken)
        {
            return false;
        }

        if (!BatchHeader.TryRead(Bytes(next), out var header) || next + header.Size > end)
        {
            IsBroken = true;
            return false;
        }
        Position = next;
        Header = header;
        next += header.Size;
        return true;
    }

    /// <summary>Returns the header after the current batch without moving; null at the end of the range or if it is invalid.</summary>
    public BatchHeader? Peek() => next < end && BatchHeader.TryRead(Bytes(next), out var header) ? header : null;

    /// <summary>Returns the header at a position, or null if there is no valid header.</summary>
    public static BatchHeader? ReadAt(LogFile file, long position)
    {
        Span<byte> bytes = stackalloc byte[BatchHeader.MaxSize];
        return position >= 0 && BatchHeader.TryRead(bytes[..file.Read(bytes, position)], out var header) ? header : null;
    }

    private ReadOnlySpan<byte> Bytes(long position)
    {
        var wanted = (int)Math.Min(BatchHeader.MaxSize, end - position);
        if (position < windowStart || position + wanted > windowStart + windowLength)
        {
            if (Indexed is not null && Indexed.Find(position) is { IsEmpty: false } found)
            {
                return found[..wanted];
            }

            var length = Header.Size >= Math.Min(window.Length, MinSkippedBytes) ? ShortReadBytes : Math.Max(WindowSize, 2 * windowLength);
            windowStart = position;
            windowLength = file.Read(window[..(int)Math.Min(Math.Min(window.Length, length), end - position)], position);
        }
        var at = (int)(position - windowStart);
        return window[at..Math.Max(at, windowLength)];
    }
}

/// <summary>The checksum of a batch or old message of any magic.</summary>
internal static class BatchChecksum
{
    /// <summary>Returns the length of the whole batches with valid checksums at the start of the bytes.</summary>
    public static int ValidLength(ReadOnlySpan<byte> bytes)
    {
        var at = 0;
        while (BatchHeader.TryRead(bytes[at..], out var header) && header.Size <= bytes.Length - at
            && IsValid(bytes.Slice(at, header.Size)))
        {
            at += header.Size;
        }

        return at;
    }

    /// <summary>Returns the position of the first invalid batch in a range of a file, or <paramref name="end"/>.</summary>
    public static long FindInvalid(LogFile file, long start, long end)
    {
        using var reader = new SequentialBatchReader(file, start, end);
        while (reader.MoveNext())
        {
            if (!IsValid(reader.Batch))
            {
                return reader.Position;
            }
        }

        return reader.NextPosition;
    }

    /// <summary>Reads a batch from its file and verifies it.</summary>
    public static bool IsValid(LogFile file, long position, int size)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(size);
        var isValid = file.Read(buffer.AsSpan(0, size), position) == size && IsValid(buffer.AsSpan(0, size));
        ArrayPool<byte>.Shared.Return(buffer);
        return isValid;
    }

    /// <param name="batch">Exactly the batch.</param>
    public static bool IsValid(ReadOnlySpan<byte> batch) => batch[RecordBatch.MagicAt] == RecordBatch.CurrentMagic
        ? Crc32C.Compute(batch[RecordBatch.AttributesAt..]) == BinaryPrimitives.ReadUInt32BigEndian(batch[RecordBatch.CrcAt..])
        : Crc32.HashToUInt32(batch[RecordBatch.MagicAt..]) == BinaryPrimitives.ReadUInt32BigEndian(batch[RecordBatch.LogOverhead..]);
}

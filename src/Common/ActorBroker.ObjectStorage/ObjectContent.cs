using System.Buffers;
using ActorBroker.Records;

namespace ActorBroker.ObjectStorage;

/// <summary>Fills the whole buffer with the bytes at a position.</summary>
internal delegate void ContentReader(Span<byte> buffer, long position);

/// <summary>The bytes to upload, which can be read repeatedly.</summary>
/// <param name="Crc">The CRC-32C of all bytes.</param>
internal sealed record ObjectContent(long Size, uint Crc, ContentReader Read)
{
    /// <summary>Small enough to stay in the CPU's cache between reading, checksumming and sending.</summary>
    private const int BlockBytes = 256 << 10;

    /// <summary>Gets the callback that restarts the timeout.</summary>
    public Action? OnProgress { get; init; }

    /// <summary>Gets whether the object is deleted soon, so that it gets no storage class with a minimum duration.</summary>
    public bool IsTemporary { get; init; }

    /// <summary>Creates the content of several arrays without copying them.</summary>
    public static ObjectContent Join(IEnumerable<byte[]> segments)
    {
        byte[][] parts = [.. segments.Where(static segment => segment.Length > 0)];
        var size = 0L;
        var ends = Array.ConvertAll(parts, part => size += part.Length);
        return new(size, parts.Aggregate(0u, static (crc, part) => Crc32C.Append(crc, part)), (buffer, position) =>
        {
            for (var index = Math.Abs(Array.BinarySearch(ends, position) + 1); !buffer.IsEmpty; index++)
            {
                var rest = parts[index].AsSpan()[^(int)(ends[index] - position)..];
                var count = Math.Min(rest.Length, buffer.Length);
                rest[..count].CopyTo(buffer);
                buffer = buffer[count..];
                position += count;
            }
        });
    }

    public static ObjectContent Of(byte[] bytes) =>
        new(bytes.Length, Crc32C.Compute(bytes), (buffer, position) => bytes.AsSpan((int)position, buffer.Length).CopyTo(buffer));

    /// <summary>Reads the content. Each block is valid until the next is requested.</summary>
    /// <exception cref="InvalidDataException">The bytes do not match <see cref="Crc"/>. The last block is withheld.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> ReadBlocks()
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BlockBytes);
        try
        {
            var crc = 0u;
            for (var position = 0L; position < Size; position += BlockBytes)
            {
                var block = buffer.AsMemory(0, (int)Math.Min(BlockBytes, Size - position));
                Read(block.Span, position);
                crc = Crc32C.Append(crc, block.Span);
                if (position + block.Length == Size && crc != Crc)
                {
                    throw new InvalidDataException("The source does not match its checksum.");
                }

                OnProgress?.Invoke();
                yield return block;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Downloads a stored copy and compares it, for stores that do not verify checksums.</summary>
    public async Task<bool> MatchesAsync(Stream stored, CancellationToken cancellation)
    {
        var buffer = new byte[Math.Min(BlockBytes, Size + 1)];
        var (size, crc) = (0L, 0u);
        while (size <= Size && await stored.ReadAsync(buffer, cancellation).ConfigureAwait(false) is > 0 and var count)
        {
            (size, crc) = (size + count, Crc32C.Append(crc, buffer.AsSpan(0, count)));
            OnProgress?.Invoke();
        }

        return (size, crc) == (Size, Crc);
    }
}

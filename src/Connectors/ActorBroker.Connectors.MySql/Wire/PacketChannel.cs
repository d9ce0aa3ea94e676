using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Connectors.MySql.Wire;

/// <summary>Splits a stream into MySQL's packets, and joins those of 16 MiB with their continuations.</summary>
internal sealed class PacketChannel(Stream stream) : IDisposable
{
    /// <summary>The server's largest <c>max_allowed_packet</c>, and space for headers.</summary>
    public const int MaxPacketBytes = (1 << 30) + (1 << 16);

    private const int HeaderBytes = 4;
    private const int MaxPartBytes = 0xFFFFFF;
    private const int BufferBytes = 64 << 10;

    /// <summary>The shared pool would round a larger array up to a power of two, and keep one for each thread.</summary>
    private const int MaxPooledBytes = 4 << 20;

    /// <summary>The size from which the buffer grows by more than the next part of a packet.</summary>
    private const int MaxExactBytes = 64 << 20;

    /// <summary>The number of small reads for which a large buffer is kept. The next packet's header is one.</summary>
    private const int ReadsUntilShrinking = 16;

    // Pooled, so that each wide row does not leave a large buffer behind.
    private byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
    private volatile bool isReceiving;
    private int start;
    private int end;
    private int needed;
    private int smallReads;
    private byte sequence;

    public Stream Stream { get; set; } = stream;

    /// <summary>Gets or sets the size of the largest acceptable packet. It is small until the server has accepted the user.</summary>
    public int Limit { get; set; } = BufferBytes;

    public bool HasUnreadBytes => start < end;

    /// <summary>Returns a buffered packet, which is valid until the next <see cref="FillAsync"/> or the disposal.</summary>
    public bool TryRead(out ReadOnlyMemory<byte> packet)
    {
        packet = default;
        var (size, parts) = (0, 0);
        for (var length = MaxPartBytes; length == MaxPartBytes; parts++)
        {
            var header = size + (parts * HeaderBytes);
            if ((needed = header + HeaderBytes) > end - start)
            {
                return false;
            }

            length = BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(start + header)) & MaxPartBytes;
            if ((size += length) > Limit)
            {
                throw new InvalidDataException($"The server sent a packet of more than {Limit} bytes. Check that it is MySQL or MariaDB.");
            }

            if ((needed += length) > end - start)
            {
                return false;
            }

            sequence = (byte)(buffer[start + header + 3] + 1);
        }

        var body = start + HeaderBytes;
        for (var part = 1; part < parts; part++)
        {
            var joined = part * MaxPartBytes;
            buffer.AsSpan(body + joined + (part * HeaderBytes), Math.Min(MaxPartBytes, size - joined)).CopyTo(buffer.AsSpan(body + joined));
        }

        packet = buffer.AsMemory(body, size);
        (start, needed) = (start + needed, 0);
        return true;
    }

    /// <summary>Receives more bytes after <see cref="TryRead"/> has returned false.</summary>
    public async ValueTask FillAsync(CancellationToken cancellation)
    {
        var unread = end - start;
        var wanted = Math.Max(needed, unread + 1);
        smallReads = wanted > BufferBytes ? 0 : Math.Min(smallReads + 1, ReadsUntilShrinking);
        var target = wanted > buffer.Length ? Allocate(wanted)
            : buffer.Length > 16 * BufferBytes && smallReads == ReadsUntilShrinking ? ArrayPool<byte>.Shared.Rent(BufferBytes)
            : buffer;
        if (start > 0 || target != buffer)
        {
            buffer.AsSpan(start, unread).CopyTo(target);
            (start, end) = (0, unread);
            Replace(target);
        }

        // Reading far ahead would make the whole of a large buffer resident.
        isReceiving = true;
        var received = await Stream.ReadAsync(buffer.AsMemory(end..Math.Min(buffer.Length, wanted + BufferBytes)), cancellation);
        isReceiving = false;
        end += received > 0 ? received : throw new EndOfStreamException("The server closed the connection.");
    }

    public async ValueTask<ReadOnlyMemory<byte>> ReadAsync(CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> packet;
        while (!TryRead(out packet))
        {
            await FillAsync(cancellation);
        }

        return packet;
    }

    public ValueTask SendCommandAsync(byte[] command, CancellationToken cancellation)
    {
        sequence = 0;
        return SendAsync(command, cancellation);
    }

    public ValueTask SendAsync(byte[] body, CancellationToken cancellation)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(body.Length, MaxPartBytes);
        byte[] packet = [(byte)body.Length, (byte)(body.Length >> 8), (byte)(body.Length >> 16), sequence++, .. body];
        return Stream.WriteAsync(packet, cancellation);
    }

    /// <summary>Returns the lowest bytes of a number in the order of the wire.</summary>
    public static byte[] Bytes(long value, int size)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, value);
        return bytes[..size];
    }

    public void Dispose()
    {
        Stream.Dispose();

        // An unfinished read may still write to the buffer.
        if (!isReceiving)
        {
            (start, end) = (0, 0);
            Replace([]);
        }
    }

    private static byte[] Allocate(int size) => size <= MaxPooledBytes
        ? ArrayPool<byte>.Shared.Rent(size)
        : GC.AllocateUninitializedArray<byte>(size + (size < MaxExactBytes ? BufferBytes : size / 2));

    private void Replace(byte[] target)
    {
        if (target != buffer)
        {
            if (buffer.Length <= MaxPooledBytes)
            {
                ArrayPool<byte>.Shared.Return(buffer);
            }

            buffer = target;
        }
    }
}

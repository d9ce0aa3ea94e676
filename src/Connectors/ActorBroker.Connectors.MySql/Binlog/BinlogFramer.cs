using System.Buffers.Binary;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Connectors.MySql.Wire;
using ZstdSharp;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>Verifies events, tracks their positions, and unpacks compressed transactions one event at a time.</summary>
internal sealed class BinlogFramer : IDisposable
{
    private const int HeaderBytes = 19;
    private const int ChecksumBytes = 4;
    private const int IgnorableFlag = 0x80;

    private Decompressor? decompressor;
    private Stream? payload;
    private BinlogEvent container;
    private byte[] nested = [];
    private bool hasChecksums;

    public string File { get; private set; } = "";

    /// <summary>Gets the end of the last event.</summary>
    public long Position { get; private set; }

    /// <summary>Takes the server's next event. Returns false for a compressed transaction, which <see cref="TryUnpack"/> reads.</summary>
    public bool TryFrame(ReadOnlyMemory<byte> raw, out BinlogEvent framed)
    {
        var bytes = raw.Span;
        if (bytes.Length < HeaderBytes || SizeOf(bytes) != bytes.Length)
        {
            throw new InvalidDataException("An event's length does not match its header.");
        }

        framed = Parse(raw[..^ChecksumSize(bytes)]);
        var end = BinaryPrimitives.ReadUInt32LittleEndian(bytes[13..]);
        if (framed.Type == BinlogEventType.Rotate)
        {
            var cursor = new PacketCursor(framed.Body.Span);
            (Position, File) = (cursor.Integer(8), Encoding.UTF8.GetString(cursor.Rest));
        }
        else if (framed.IsControl)
        {
            Position = Math.Max(Position, end);
        }
        else
        {
            // The header has only 32 bits of the position, and MariaDB 11.4 leaves it out within a transaction.
            Position += end == 0 ? bytes.Length : (int)(end - (uint)Position);
        }

        framed = framed with { Start = Position - bytes.Length, End = Position };
        if (framed.Type == BinlogEventType.Payload)
        {
            Open(framed);
        }

        return framed.Type != BinlogEventType.Payload;
    }

    /// <summary>Returns the next event of a compressed transaction. It is valid until the next call.</summary>
    public bool TryUnpack(out BinlogEvent unpacked)
    {
        unpacked = default;
        if (payload is null)
        {
            return false;
        }

        try
        {
            var size = ReadNested(payload);
            if (size == 0)
            {
                payload.Dispose();
                (payload, nested) = (null, nested.Length > 1 << 20 ? [] : nested);
                return false;
            }

            unpacked = Parse(nested.AsMemory(0, size)) with { Start = container.Start, End = container.End };
            return true;
        }
        catch (Exception error) when (error is ZstdException or EndOfStreamException)
        {
            throw new InvalidDataException($"Failed to decompress a transaction: {error.Message}", error);
        }
    }

    public void Dispose()
    {
        payload?.Dispose();
        decompressor?.Dispose();
    }

    private static long SizeOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt32LittleEndian(header[9..]);

    private static BinlogEvent Parse(ReadOnlyMemory<byte> raw)
    {
        var cursor = new PacketCursor(raw.Span);
        var (seconds, type, serverId) = (cursor.UInt32(), (BinlogEventType)cursor.Byte(), cursor.UInt32());
        cursor.Take(8);
        var isIgnorable = (cursor.UInt16() & IgnorableFlag) != 0 && !Enum.IsDefined(type);
        return new(isIgnorable ? BinlogEventType.Ignorable : type, seconds, serverId, 0, 0, raw[HeaderBytes..]);
    }

    private int ChecksumSize(ReadOnlySpan<byte> bytes)
    {
        var type = (BinlogEventType)bytes[4];
        if (type == BinlogEventType.Format)
        {
            hasChecksums = bytes[^(ChecksumBytes + 1)] == 1;
            return ChecksumBytes;
        }

        // A rotation can precede the format event that announces checksums, and a heartbeat's body is not used.
        if (type is BinlogEventType.Heartbeat or BinlogEventType.HeartbeatV2 || (!hasChecksums && type != BinlogEventType.Rotate))
        {
            return 0;
        }

        return Crc32.HashToUInt32(bytes[..^ChecksumBytes]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[^ChecksumBytes..])
            ? ChecksumBytes
            : type == BinlogEventType.Rotate ? 0
            : throw new InvalidDataException("An event's checksum is wrong.");
    }

    private void Open(BinlogEvent compressed)
    {
        const int AlgorithmField = 2, Uncompressed = 255;
        var cursor = new PacketCursor(compressed.Body.Span);
        var algorithm = 0L;
        while (cursor.Packed() is not 0 and var field)
        {
            var value = new PacketCursor(cursor.PackedBytes());
            algorithm = field == AlgorithmField ? value.Packed() : algorithm;
        }

        MemoryMarshal.TryGetArray(compressed.Body[^cursor.Rest.Length..], out var bytes);
        var source = new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count);
        container = compressed;

        // The server flushes the frame without ending it.
        payload = algorithm == Uncompressed ? source : new DecompressionStream(source, decompressor ??= new(), checkEndOfStream: false);
    }

    // The buffer grows with the data, so that a wrong length cannot claim memory.
    private int ReadNested(Stream source)
    {
        var (read, size) = (0, (long)HeaderBytes);
        while (read < size)
        {
            if (read == nested.Length)
            {
                Array.Resize(ref nested, (int)Math.Max(8192, Math.Min(size, 2L * read)));
            }

            var count = source.Read(nested, read, (int)Math.Min(size, nested.Length) - read);
            if (count == 0)
            {
                return read == 0 ? 0 : throw new EndOfStreamException("It ends in the middle of an event.");
            }

            if ((read += count) == HeaderBytes && (size = SizeOf(nested)) is < HeaderBytes or > PacketChannel.MaxPacketBytes)
            {
                throw new InvalidDataException("An event in a compressed transaction has an invalid length.");
            }
        }

        return read;
    }
}

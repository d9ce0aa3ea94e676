using System.IO.Compression;
using ActorBroker.Connectors.MySql.Wire;

namespace ActorBroker.Connectors.MySql.Binlog;

/// <summary>Reads the format of MariaDB's compressed events and COMPRESSED columns: a header, the length, and deflated data.</summary>
internal static class MariaDbCompression
{
    private const int MaxDeflateRatio = 1032;

    public static byte[] Inflate(ReadOnlySpan<byte> compressed)
    {
        const int Zlib = 0x80, HasNoWrapper = 8;
        var cursor = new PacketCursor(compressed);
        var header = cursor.Byte();
        var length = (long)PacketCursor.BigEndian(cursor.Take(header & 7));
        if ((header & 0xF0) != Zlib || length > Math.Min(PacketChannel.MaxPacketBytes, (long)MaxDeflateRatio * compressed.Length))
        {
            throw new InvalidDataException("Compressed data has an invalid header.");
        }

        var source = new MemoryStream(cursor.Rest.ToArray());
        using Stream inflater = (header & HasNoWrapper) != 0
            ? new DeflateStream(source, CompressionMode.Decompress)
            : new ZLibStream(source, CompressionMode.Decompress);
        var bytes = new byte[length];
        try
        {
            inflater.ReadExactly(bytes);
            return bytes;
        }
        catch (IOException error)
        {
            throw new InvalidDataException($"Failed to decompress data: {error.Message}", error);
        }
    }

    public static ReadOnlySpan<byte> InflateColumn(ReadOnlySpan<byte> stored) => stored switch
    {
        [] => [],
        [0, .. var plain] => plain,
        _ => Inflate(stored),
    };
}

using System.Buffers;
using System.Buffers.Binary;

namespace ActorBroker.Services.Runtime.Peers;

/// <summary>The layouts of a frame's header. Each value is the header's size in bytes.</summary>
internal enum PeerLayout
{
    /// <summary>MQTT's version 0: the length of the JSON.</summary>
    Length = 4,

    /// <summary>The queues' version 0: the channel and both lengths.</summary>
    Channel = 16,

    /// <summary>All later versions: the version, the request, the channel and both lengths.</summary>
    Versioned = 25,
}

/// <summary>The start of a frame between the services of two nodes. See docs/formats/peers.md.</summary>
internal readonly record struct PeerHeader(int Version, long Request, long Channel, int JsonBytes, int BodyBytes)
{
    /// <summary>The latest version that this release reads and writes.</summary>
    public const int MaxVersion = 1;

    private const int MaxPartBytes = 256 << 20;

    /// <summary>A header of version 0 starts with a number that is not negative, so its first bit is clear.</summary>
    private const int VersionMark = 0x80;

    public static PeerLayout LayoutOf(byte firstByte, PeerLayout firstLayout) =>
        firstByte > VersionMark ? PeerLayout.Versioned : firstLayout;

    /// <param name="bytes">Exactly one header.</param>
    /// <exception cref="IOException">A length is invalid, so that the next frame cannot be found.</exception>
    public static PeerHeader Read(ReadOnlySpan<byte> bytes)
    {
        var header = (PeerLayout)bytes.Length switch
        {
            PeerLayout.Length => new(0, 0, 0, BinaryPrimitives.ReadInt32BigEndian(bytes), 0),
            PeerLayout.Channel => new(
                0, 0, BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt32BigEndian(bytes[8..]),
                BinaryPrimitives.ReadInt32BigEndian(bytes[12..])),
            _ => Read(bytes[9..]) with { Version = bytes[0] - VersionMark, Request = BinaryPrimitives.ReadInt64BigEndian(bytes[1..]) },
        };
        return header is { JsonBytes: > 0 and <= MaxPartBytes, BodyBytes: >= 0 and <= MaxPartBytes }
            ? header
            : throw new IOException("a frame has an invalid length");
    }

    public void Write(IBufferWriter<byte> output, PeerLayout firstLayout)
    {
        Span<byte> bytes = stackalloc byte[(int)PeerLayout.Versioned];
        bytes[0] = (byte)(VersionMark + Version);
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], Request);
        BinaryPrimitives.WriteInt64BigEndian(bytes[9..], Channel);
        BinaryPrimitives.WriteInt32BigEndian(bytes[17..], JsonBytes);
        BinaryPrimitives.WriteInt32BigEndian(bytes[21..], BodyBytes);
        output.Write(Version > 0 ? bytes : firstLayout == PeerLayout.Channel ? bytes[9..] : bytes[17..21]);
    }
}

using System.Buffers.Binary;

namespace ActorBroker.Amqp.Wire;

internal enum AmqpFrameType : byte
{
    Method = 1,
    Header = 2,
    Body = 3,
    Heartbeat = 8,
}

/// <summary>A frame within a buffer: its type, channel and size, the payload, and an end marker.</summary>
internal readonly ref struct AmqpFrame(AmqpFrameType type, ushort channel, ReadOnlySpan<byte> payload)
{
    public const int HeaderBytes = 7;
    public const int OverheadBytes = HeaderBytes + 1;
    public const byte EndMarker = 0xCE;

    /// <summary>The class of the only methods that carry content.</summary>
    public const ushort BasicClass = 60;

    public AmqpFrameType Type => type;

    public ushort Channel => channel;

    public ReadOnlySpan<byte> Payload { get; } = payload;

    public int Length => Payload.Length + OverheadBytes;

    /// <summary>Gets the id of a method frame; 0 for any other frame.</summary>
    public MethodId Method =>
        type == AmqpFrameType.Method && BinaryPrimitives.TryReadUInt32BigEndian(Payload, out var id) ? (MethodId)id : 0;

    /// <summary>Reads the first frame, or returns false if it is incomplete.</summary>
    /// <param name="maxBytes">
    /// The negotiated size. As in RabbitMQ, the payload may use all of it, because some clients count that way.
    /// </param>
    /// <exception cref="AmqpException">The bytes are not a valid frame, so that no later frame can be found either.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, int maxBytes, out AmqpFrame frame)
    {
        frame = default;
        if (bytes.Length < HeaderBytes)
        {
            return false;
        }

        var (type, size) = ((AmqpFrameType)bytes[0], BinaryPrimitives.ReadUInt32BigEndian(bytes[3..]));
        if (type is not (AmqpFrameType.Method or AmqpFrameType.Header or AmqpFrameType.Body or AmqpFrameType.Heartbeat))
        {
            throw new AmqpException(ReplyCode.FrameError, $"unknown frame type {bytes[0]}");
        }

        if (size > maxBytes)
        {
            throw new AmqpException(ReplyCode.FrameError, $"frame_too_large: the frame has {size} bytes, and the limit is {maxBytes}");
        }

        if (bytes.Length < size + OverheadBytes)
        {
            return false;
        }

        frame = bytes[HeaderBytes + (int)size] == EndMarker
            ? new(type, BinaryPrimitives.ReadUInt16BigEndian(bytes[1..]), bytes.Slice(HeaderBytes, (int)size))
            : throw new AmqpException(ReplyCode.FrameError, $"invalid_frame_end_marker after a payload of {size} bytes");
        return true;
    }
}

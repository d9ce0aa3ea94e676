using System.Buffers.Binary;

namespace ActorBroker.Azure.Wire;

/// <summary>A frame of AMQP 1.0, part 2.3.</summary>
internal readonly ref struct IncomingFrame(ReadOnlySpan<byte> bytes)
{
    public const int HeaderBytes = 8;
    public const byte AmqpType = 0;
    public const byte SaslType = 1;

    private readonly ReadOnlySpan<byte> bytes = bytes;

    public int Length => bytes.Length;

    public byte Type => bytes[5];

    public ushort Channel => BinaryPrimitives.ReadUInt16BigEndian(bytes[6..]);

    /// <summary>Gets the performative and the payload, which a heartbeat does not have.</summary>
    public ReadOnlySpan<byte> Body => bytes[(4 * bytes[4])..];

    /// <summary>Reads the first frame, if it is complete.</summary>
    /// <exception cref="ConditionException">Its header is invalid, so that no further frame can be found.</exception>
    public static bool TryRead(ReadOnlySpan<byte> input, int maxBytes, out IncomingFrame frame)
    {
        frame = default;
        if (input.Length < HeaderBytes)
        {
            return false;
        }

        var (size, offset) = (BinaryPrimitives.ReadUInt32BigEndian(input), 4 * input[4]);
        if (size > maxBytes || offset < HeaderBytes || offset > size)
        {
            throw new ConditionException(Conditions.FramingError, size > maxBytes
                ? $"A frame has {size} bytes, but the max-frame-size is {maxBytes}."
                : $"A frame of {size} bytes cannot have its body at byte {offset}.");
        }

        frame = new(input[..Math.Min((int)size, input.Length)]);
        return frame.Length == size;
    }
}

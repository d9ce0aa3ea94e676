using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Wire;

/// <summary>Encodes frames into pooled buffers. It holds no buffer while it is empty. This class is not thread-safe.</summary>
internal sealed class AmqpWriter
{
    private const int MinBufferBytes = 16 * 1024;

    /// <summary>The size after which the next frame starts another buffer.</summary>
    private const int SegmentBytes = 192 * 1024;

    private readonly Queue<ArraySegment<byte>> segments = [];
    private byte[] buffer = [];
    private int length;
    private int frameStart;
    private long segmentedBytes;

    /// <summary>Gets the number of bytes that have ever been written.</summary>
    public long Position => segmentedBytes + length;

    /// <summary>Gets or sets whether frames are discarded, as they must be after connection.close.</summary>
    public bool IsMuted { get; set; }

    /// <summary>Gets whether a short string of the current frame was too long.</summary>
    public bool HasTruncated { get; private set; }

    /// <summary>Gets what has been written to the current frame.</summary>
    public ReadOnlySpan<byte> Payload => buffer.AsSpan((frameStart + AmqpFrame.HeaderBytes)..length);

    public AmqpWriter Begin(AmqpFrameType type, ushort channel)
    {
        if (length >= SegmentBytes)
        {
            EndSegment();
        }

        (frameStart, HasTruncated) = (length, false);
        var header = Append(AmqpFrame.HeaderBytes);
        header[0] = (byte)type;
        BinaryPrimitives.WriteUInt16BigEndian(header[1..], channel);
        return this;
    }

    public AmqpWriter Method(ushort channel, MethodId method) => Begin(AmqpFrameType.Method, channel).UInt32((uint)method);

    /// <summary>Writes connection.close on channel 0, and channel.close on any other.</summary>
    public void Close(ushort channel, AmqpException error) =>
        Method(channel, channel == 0 ? MethodId.ConnectionClose : MethodId.ChannelClose)
            .UInt16((ushort)error.Code).ShortString(error.Message).UInt32((uint)error.Method).End();

    public void End()
    {
        EndSized(frameStart + AmqpFrame.HeaderBytes).Byte(AmqpFrame.EndMarker);
        length = IsMuted ? frameStart : length;
    }

    /// <summary>Appends a whole frame that is encoded already, such as one of AMQP 1.0.</summary>
    public void EncodedFrame(ReadOnlySpan<byte> head, ReadOnlySpan<byte> payload)
    {
        if (length >= SegmentBytes)
        {
            EndSegment();
        }

        if (!IsMuted)
        {
            Bytes(head).Bytes(payload);
        }
    }

    /// <summary>Discards the current frame.</summary>
    public void Cancel() => length = frameStart;

    public AmqpWriter Byte(byte value)
    {
        Append(1)[0] = value;
        return this;
    }

    public AmqpWriter Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    public AmqpWriter UInt16(ushort value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(Append(2), value);
        return this;
    }

    public AmqpWriter UInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(Append(4), value);
        return this;
    }

    public AmqpWriter Count(long value) => UInt32(uint.CreateSaturating(value));

    public AmqpWriter UInt64(ulong value)
    {
        BinaryPrimitives.WriteUInt64BigEndian(Append(8), value);
        return this;
    }

    public AmqpWriter Bytes(ReadOnlySpan<byte> value)
    {
        value.CopyTo(Append(value.Length));
        return this;
    }

    /// <summary>Writes up to 255 bytes. Longer text is cut before a whole character.</summary>
    public AmqpWriter ShortString(string text)
    {
        var start = Byte(0).length;
        if (Text(text).length - start > byte.MaxValue)
        {
            (length, HasTruncated) = (start + byte.MaxValue, true);
            while (length > start && (buffer[length] & 0xC0) == 0x80)
            {
                length--;
            }
        }

        buffer[start - 1] = (byte)(length - start);
        return this;
    }

    public AmqpWriter LongString(string text)
    {
        var start = BeginSized();
        return Text(text).EndSized(start);
    }

    public AmqpWriter Table(FieldTable table)
    {
        var start = BeginSized();
        for (var index = 0; index < table.Count; index++)
        {
            var (name, value) = table.Fields[index];
            ShortString(name).Value(value);
        }

        return EndSized(start);
    }

    /// <summary>Writes a field's type letter and value.</summary>
    public AmqpWriter Value(object? value) => value switch
    {
        string text => Letter('S').LongString(text),
        TypedText typed => Letter('S').LongString(typed.Text),
        null => Letter('V'),
        bool flag => Letter('t').Flag(flag),
        sbyte number => Letter('b').Byte((byte)number),
        byte number => Letter('B').Byte(number),
        short number => Letter('s').UInt16((ushort)number),
        ushort number => Letter('u').UInt16(number),
        int number => Letter('I').UInt32((uint)number),
        uint number => Letter('i').UInt32(number),
        long number => Letter('l').UInt64((ulong)number),
        float number => Letter('f').UInt32(BitConverter.SingleToUInt32Bits(number)),
        double number => Letter('d').UInt64(BitConverter.DoubleToUInt64Bits(number)),
        FieldDecimal number => Letter('D').Byte(number.Scale).UInt32((uint)number.Value),
        FieldTimestamp time => Letter('T').UInt64((ulong)time.Seconds),
        byte[] bytes => Letter('x').UInt32((uint)bytes.Length).Bytes(bytes),
        FieldTable table => Letter('F').Table(table),
        object?[] items => Letter('A').Items(items),
        _ => throw new ArgumentException($"A field cannot have the type {value.GetType()}.", nameof(value)),
    };

    /// <summary>Removes the oldest frames. The caller passes the segment to <see cref="Release"/> after sending it.</summary>
    public bool TryTake(out ArraySegment<byte> segment)
    {
        if (segments.Count == 0 && buffer.Length > 0)
        {
            EndSegment();
        }

        return segments.TryDequeue(out segment);
    }

    public static void Release(ArraySegment<byte> segment) => ArrayPool<byte>.Shared.Return(segment.Array!);

    private AmqpWriter Letter(char type) => Byte((byte)type);

    private AmqpWriter Items(object?[] items)
    {
        var start = BeginSized();
        foreach (var item in items)
        {
            Value(item);
        }

        return EndSized(start);
    }

    private AmqpWriter Text(string text)
    {
        if (Ascii.FromUtf16(text, Append(text.Length), out _) == OperationStatus.Done)
        {
            return this;
        }

        length -= text.Length;
        return Bytes(RawText.Encode(text));
    }

    private int BeginSized() => UInt32(0).length;

    private AmqpWriter EndSized(int start)
    {
        BinaryPrimitives.WriteInt32BigEndian(buffer.AsSpan(start - sizeof(int)), length - start);
        return this;
    }

    private Span<byte> Append(int count)
    {
        if (count > buffer.Length - length)
        {
            Grow(count);
        }

        length += count;
        return buffer.AsSpan(length - count, count);
    }

    private void Grow(int count)
    {
        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(length + count, Math.Clamp(4 * buffer.Length, MinBufferBytes, SegmentBytes)));
        buffer.AsSpan(0, length).CopyTo(larger);
        if (buffer.Length > 0)
        {
            Release(buffer);
        }

        buffer = larger;
    }

    private void EndSegment()
    {
        if (length > 0)
        {
            segments.Enqueue(new(buffer, 0, length));
        }
        else
        {
            Release(buffer);
        }

        (segmentedBytes, buffer, length) = (Position, [], 0);
    }
}

using System.Buffers;
using System.Buffers.Binary;
using System.Collections;
using Amqp;
using Amqp.Types;

namespace ActorBroker.Azure.Wire;

/// <summary>A value that is encoded already.</summary>
internal sealed record PreEncoded(byte[] Bytes);

/// <summary>Decodes and encodes values with AMQPNetLite's codec.</summary>
/// <remarks>It writes lists, maps and empty arrays itself, because the library drops trailing nulls and rejects empty arrays.</remarks>
internal static class TypeCodec
{
    private const int CompoundHeaderBytes = 9;
    private const int MaxReusedBytes = 1 << 20;

    /// <exception cref="ConditionException">The value is malformed, or exceeds a limit.</exception>
    public static object? Decode(EncodedValue value) => value.IsNull ? null : Decode(value.Bytes, out _);

    /// <summary>Decodes the first value of some bytes.</summary>
    /// <inheritdoc cref="Decode(EncodedValue)"/>
    public static object? Decode(ReadOnlySpan<byte> bytes, out int length)
    {
        length = EncodingGuard.Take(bytes, isForLibrary: true).Bytes.Length;
        var copy = ArrayPool<byte>.Shared.Rent(length);
        try
        {
            bytes[..length].CopyTo(copy);
            var start = ReplaceDescriptorName(copy.AsSpan(0, length));
            return Encoder.ReadObject(new ByteBuffer(copy, start, length - start, length - start));
        }
        catch (Exception error)
        {
            // The library reports a field of the wrong type, and a null or repeated key, with various exceptions.
            throw ConditionException.Malformed($"A value cannot be decoded: {error.Message}");
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(copy);
        }
    }

    /// <summary>Returns a thread's buffer, emptied. One that a large message has grown is replaced.</summary>
    public static ByteBuffer Reuse(ref ByteBuffer? buffer)
    {
        buffer = buffer is { Capacity: <= MaxReusedBytes } ? buffer : new(1024, autoGrow: true);
        buffer.Reset();
        return buffer;
    }

    public static ReadOnlySpan<byte> Written(this ByteBuffer buffer) => buffer.Buffer.AsSpan(0, buffer.WritePos);

    public static void Put(this ByteBuffer buffer, byte value) => AmqpBitConverter.WriteUByte(buffer, value);

    public static void Put(this ByteBuffer buffer, ReadOnlySpan<byte> bytes)
    {
        buffer.ValidateWrite(bytes.Length);
        bytes.CopyTo(buffer.Buffer.AsSpan(buffer.WritePos));
        buffer.Append(bytes.Length);
    }

    /// <summary>Writes a binary, string or symbol value.</summary>
    /// <param name="shortCode">The format code of the form with a one-byte size.</param>
    public static void PutSized(this ByteBuffer buffer, byte shortCode, ReadOnlySpan<byte> content)
    {
        if (content.Length <= byte.MaxValue)
        {
            buffer.Put([shortCode, (byte)content.Length]);
        }
        else
        {
            buffer.Put((byte)(shortCode | 0x10));
            AmqpBitConverter.WriteInt(buffer, content.Length);
        }

        buffer.Put(content);
    }

    /// <summary>Writes a timestamp, or null. Unlike <see cref="DateTime"/>, it takes any number of milliseconds.</summary>
    public static void PutTime(this ByteBuffer buffer, long? ms)
    {
        buffer.Put(ms is null ? TypeCodes.Null : TypeCodes.Timestamp);
        if (ms is { } value)
        {
            AmqpBitConverter.WriteLong(buffer, value);
        }
    }

    /// <summary>Starts a list or a map, and returns the position for <see cref="EndCompound"/>.</summary>
    public static int BeginCompound(this ByteBuffer buffer, byte longCode)
    {
        buffer.Put([longCode, 0, 0, 0, 0, 0, 0, 0, 0]);
        return buffer.WritePos - CompoundHeaderBytes;
    }

    /// <param name="count">The number of items, which is two for each entry of a map.</param>
    public static void EndCompound(this ByteBuffer buffer, int start, int count)
    {
        BinaryPrimitives.WriteInt32BigEndian(buffer.Buffer.AsSpan(start + 1), buffer.WritePos - start - 5);
        BinaryPrimitives.WriteInt32BigEndian(buffer.Buffer.AsSpan(start + 5), count);
    }

    public static void PutValue(this ByteBuffer buffer, object? value)
    {
        switch (value)
        {
            case PreEncoded encoded:
                buffer.Put(encoded.Bytes);
                break;
            case DescribedValue described:
                buffer.Put(TypeCodes.Described);
                buffer.PutValue(described.Descriptor);
                buffer.PutValue(described.Value);
                break;
            case Map map:
                PutItems(buffer, TypeCodes.Map32, map.SelectMany(static entry => new[] { entry.Key, entry.Value }));
                break;
            case IList list when list is not Array || list.GetType() == typeof(object[]):
                PutItems(buffer, TypeCodes.List32, list);
                break;
            case Array { Length: 0 } and not byte[]:
                buffer.Put([TypeCodes.Array8, 2, 0, ElementCodeOf(value)]);
                break;
            default:
                Encoder.WriteObject(buffer, value);
                break;
        }
    }

    /// <summary>The library finds its types only by number, but Qpid Proton names some. Returns where the value now starts.</summary>
    private static int ReplaceDescriptorName(Span<byte> value)
    {
        var descriptor = value[0] == TypeCodes.Described ? new ValueCursor(value[1..]).Next() : default;
        if (!descriptor.IsSymbol || KnownDescriptors.CodeOf(descriptor) is not { } code)
        {
            return 0;
        }

        var start = descriptor.Bytes.Length - 2;
        (value[start], value[start + 1], value[start + 2]) = (TypeCodes.Described, TypeCodes.SmallULong, (byte)code);
        return start;
    }

    private static byte ElementCodeOf(object array) => array switch
    {
        long[] => TypeCodes.Long,
        DateTime[] => TypeCodes.Timestamp,
        _ => TypeCodes.String32,
    };

    private static void PutItems(ByteBuffer buffer, byte code, IEnumerable items)
    {
        var (start, count) = (buffer.BeginCompound(code), 0);
        foreach (var item in items)
        {
            buffer.PutValue(item);
            count++;
        }

        buffer.EndCompound(start, count);
    }
}

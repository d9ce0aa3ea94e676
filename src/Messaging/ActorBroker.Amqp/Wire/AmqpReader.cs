using System.Buffers.Binary;
using System.Text;
using ActorBroker.Queues.Messages;

namespace ActorBroker.Amqp.Wire;

/// <summary>Reads the fields of a frame. Every method throws an <see cref="AmqpException"/> for malformed input.</summary>
/// <remarks>A <c>previous</c> argument is the field's value in the last message. It is reused if it is equal, which saves memory.</remarks>
internal ref struct AmqpReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public readonly ReadOnlySpan<byte> Rest => rest;

    public byte ReadByte() => Take(1)[0];

    public ushort ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public ulong ReadUInt64() => BinaryPrimitives.ReadUInt64BigEndian(Take(8));

    public string ReadShortString(string? previous = null) => Decode(Take(ReadByte()), previous);

    public ReadOnlySpan<byte> ReadLongBytes() => Take(ReadUInt32());

    public FieldTable ReadTable(FieldTable? previous = null) => ReadFields(ReadLongBytes(), previous);

    /// <summary>Reads the fields of a table that has no size prefix.</summary>
    public static FieldTable ReadFields(ReadOnlySpan<byte> bytes, FieldTable? previous = null, int depth = 1)
    {
        if (bytes.IsEmpty)
        {
            return FieldTable.Empty;
        }

        var reader = new AmqpReader(bytes);
        var fields = new List<KeyValuePair<string, object?>>();
        while (!reader.rest.IsEmpty)
        {
            var known = fields.Count < previous?.Count ? previous.Fields[fields.Count] : default;
            fields.Add(new(reader.ReadShortString(known.Key), reader.ReadValue(known.Value, depth)));
        }

        return new([.. fields]);
    }

    public readonly void ExpectEnd()
    {
        if (!rest.IsEmpty)
        {
            throw new AmqpException(ReplyCode.FrameError, $"cannot decode the frame: {rest.Length} bytes follow its last field");
        }
    }

    private static string Decode(ReadOnlySpan<byte> bytes, string? previous) =>
        previous is not null && Ascii.Equals(bytes, previous) ? previous : RawText.Decode(bytes);

    private static object?[] ReadArray(ReadOnlySpan<byte> bytes, int depth)
    {
        var reader = new AmqpReader(bytes);
        var items = new List<object?>();
        while (!reader.rest.IsEmpty)
        {
            items.Add(reader.ReadValue(null, depth));
        }

        return [.. items];
    }

    /// <summary>The type letters are RabbitMQ's, which differ from the standard's.</summary>
    private object? ReadValue(object? previous, int depth) => (char)ReadByte() switch
    {
        'S' => Decode(ReadLongBytes(), previous as string),
        't' => ReadByte() != 0,
        'b' => (sbyte)ReadByte(),
        'B' => ReadByte(),
        's' => (short)ReadUInt16(),
        'u' => ReadUInt16(),
        'I' => (int)ReadUInt32(),
        'i' => ReadUInt32(),
        'l' or 'L' => (long)ReadUInt64(),
        'f' => BitConverter.UInt32BitsToSingle(ReadUInt32()),
        'd' => BitConverter.UInt64BitsToDouble(ReadUInt64()),
        'D' => new FieldDecimal(ReadByte(), (int)ReadUInt32()),
        'T' => new FieldTimestamp((long)ReadUInt64()),
        'x' => ReadLongBytes().ToArray(),
        'V' => null,
        'A' or 'F' when depth >= FieldTable.MaxDepth =>
            throw new AmqpException(ReplyCode.SyntaxError, $"tables and arrays are nested more than {FieldTable.MaxDepth} levels deep"),
        'A' => ReadArray(ReadLongBytes(), depth + 1),
        'F' => ReadFields(ReadLongBytes(), previous as FieldTable, depth + 1),
        var other => throw new AmqpException(ReplyCode.FrameError, $"cannot decode the frame: unknown field type 0x{(int)other:x2}"),
    };

    private ReadOnlySpan<byte> Take(uint count)
    {
        if (count > rest.Length)
        {
            ThrowTruncated();
        }

        var taken = rest[..(int)count];
        rest = rest[(int)count..];
        return taken;
    }

    private static void ThrowTruncated() =>
        throw new AmqpException(ReplyCode.FrameError, "cannot decode the frame: it ends within a field");
}

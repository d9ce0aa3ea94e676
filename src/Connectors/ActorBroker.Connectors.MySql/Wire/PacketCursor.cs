using System.Buffers.Binary;
using System.Text;

namespace ActorBroker.Connectors.MySql.Wire;

/// <summary>Reads MySQL's integers and strings. Reading past the end throws <see cref="InvalidDataException"/>.</summary>
internal ref struct PacketCursor(ReadOnlySpan<byte> bytes)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = bytes;

    public readonly bool IsEmpty => Rest.IsEmpty;

    public static ulong LittleEndian(ReadOnlySpan<byte> bytes)
    {
        var value = 0UL;
        for (var index = bytes.Length - 1; index >= 0; index--)
        {
            value = (value << 8) | bytes[index];
        }

        return value;
    }

    public static ulong BigEndian(ReadOnlySpan<byte> bytes)
    {
        var value = 0UL;
        foreach (var part in bytes)
        {
            value = (value << 8) | part;
        }

        return value;
    }

    public ReadOnlySpan<byte> Take(long count)
    {
        if ((ulong)count > (ulong)Rest.Length)
        {
            throw Truncated();
        }

        var taken = Rest[..(int)count];
        Rest = Rest[(int)count..];
        return taken;
    }

    public byte Byte() => Take(1)[0];

    public ushort UInt16() => BinaryPrimitives.ReadUInt16LittleEndian(Take(2));

    public uint UInt32() => BinaryPrimitives.ReadUInt32LittleEndian(Take(4));

    public long Integer(int size) => (long)LittleEndian(Take(size));

    /// <summary>Reads a length-encoded integer.</summary>
    public long Packed() => Byte() switch
    {
        0xFC => Integer(2),
        0xFD => Integer(3),
        0xFE => Integer(8),
        var small => small,
    };

    public ReadOnlySpan<byte> PackedBytes() => Take(Packed());

    /// <summary>Reads a cell of a text result. Returns false for NULL.</summary>
    public bool TryCell(out ReadOnlySpan<byte> text)
    {
        var isNull = Rest is [0xFB, ..];
        text = isNull ? Take(1)[..0] : PackedBytes();
        return !isNull;
    }

    /// <summary>Reads up to a zero byte or the end.</summary>
    public string Terminated()
    {
        var end = Rest.IndexOf((byte)0);
        return Encoding.UTF8.GetString(end < 0 ? Take(Rest.Length) : Take(end + 1)[..end]);
    }

    private static InvalidDataException Truncated() => new("The data ends in the middle of a value.");
}

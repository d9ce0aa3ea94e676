using System.Buffers.Binary;

namespace ActorBroker.WebConsole.Messages.Showing;

/// <summary>Reads binary formats from their begin to their end.</summary>
/// <remarks>All methods throw <see cref="FormatException"/> where the bytes end too early or mean nothing: values come from anybody.</remarks>
internal ref struct ByteReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> left = bytes;

    public readonly bool IsAtEnd => left.IsEmpty;

    public readonly int Left => left.Length;

    /// <summary>The next byte, which stays.</summary>
    public readonly byte Next => left.IsEmpty ? throw new FormatException("the value ends too early") : left[0];

    public byte Byte() => Take(1)[0];

    public ReadOnlySpan<byte> Take(long count)
    {
        if (count < 0 || count > left.Length)
        {
            throw new FormatException("the value ends too early");
        }

        var taken = left[..(int)count];
        left = left[(int)count..];
        return taken;
    }

    /// <summary>An unsigned number of so many bytes, the largest first.</summary>
    public ulong Unsigned(int size)
    {
        ulong number = 0;
        foreach (var one in Take(size))
        {
            number = (number << 8) | one;
        }

        return number;
    }

    /// <summary>A signed number of so many bytes, the largest first.</summary>
    public long Signed(int size) => (long)(Unsigned(size) << (64 - (size * 8))) >> (64 - (size * 8));

    /// <summary>Seven bits in each byte, the smallest first, as Protobuf writes.</summary>
    public ulong Varint()
    {
        ulong number = 0;
        for (var shift = 0; shift < 64; shift += 7)
        {
            var one = Byte();
            number |= (ulong)(one & 0x7f) << shift;
            if (one < 0x80)
            {
                return number;
            }
        }

        throw new FormatException("a number has too many bytes");
    }

    /// <summary>A <see cref="Varint"/> whose lowest bit is the sign, as Avro writes.</summary>
    public long ZigZag()
    {
        var number = Varint();
        return (long)(number >> 1) ^ -(long)(number & 1);
    }

    public float Single(bool smallestFirst) => smallestFirst ? BinaryPrimitives.ReadSingleLittleEndian(Take(4)) : BinaryPrimitives.ReadSingleBigEndian(Take(4));

    public double Double(bool smallestFirst) => smallestFirst ? BinaryPrimitives.ReadDoubleLittleEndian(Take(8)) : BinaryPrimitives.ReadDoubleBigEndian(Take(8));
}

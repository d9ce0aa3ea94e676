using System.Runtime.InteropServices;
using WireType = Google.Protobuf.WireFormat.WireType;

namespace ActorBroker.Connect.Serdes;

/// <summary>Appends Protobuf's wire format. Unlike CodedOutputStream, it needs no size before a nested message.</summary>
internal sealed class ProtobufWireBuffer
{
    private readonly List<byte> bytes = [];

    public ReadOnlySpan<byte> Written => CollectionsMarshal.AsSpan(bytes);

    public void Truncate(int length) => CollectionsMarshal.SetCount(bytes, length);

    public Span<byte> Append(int count)
    {
        CollectionsMarshal.SetCount(bytes, bytes.Count + count);
        return CollectionsMarshal.AsSpan(bytes)[^count..];
    }

    public void Tag(int number, WireType wire) => Number(((long)number << 3) + (long)wire, WireType.Varint);

    public void Number(long bits, WireType wire)
    {
        if (wire == WireType.Varint)
        {
            InsertVarint(bytes.Count, (ulong)bits);
            return;
        }

        for (var shift = 0; shift < (wire == WireType.Fixed32 ? 32 : 64); shift += 8)
        {
            bytes.Add((byte)(bits >> shift));
        }
    }

    /// <summary>Prefixes what has been written since a position with its length.</summary>
    public void Delimit(int start) => InsertVarint(start, (ulong)(bytes.Count - start));

    private void InsertVarint(int position, ulong value)
    {
        for (; value > 0x7F; value >>= 7)
        {
            bytes.Insert(position++, (byte)(value | 0x80));
        }

        bytes.Insert(position, (byte)value);
    }
}

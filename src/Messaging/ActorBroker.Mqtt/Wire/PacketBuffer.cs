using System.Buffers.Binary;

namespace ActorBroker.Mqtt.Wire;

/// <summary>Writes MQTT's data types to a buffer that is large enough.</summary>
internal ref struct PacketBuffer(Span<byte> buffer)
{
    private readonly Span<byte> buffer = buffer;

    public int Length { get; private set; }

    public readonly Span<byte> Written => buffer[..Length];

    public static int SizeOfVarInt(int value) => value < 1 << 7 ? 1 : value < 1 << 14 ? 2 : value < 1 << 21 ? 3 : 4;

    public void WriteByte(int value) => buffer[Length++] = (byte)value;

    public void WriteId(PropertyId id) => WriteByte((int)id);

    public void WriteUInt16(int value)
    {
        BinaryPrimitives.WriteUInt16BigEndian(buffer[Length..], (ushort)value);
        Length += 2;
    }

    public void WriteUInt32(uint value)
    {
        BinaryPrimitives.WriteUInt32BigEndian(buffer[Length..], value);
        Length += 4;
    }

    public void WriteVarInt(int value)
    {
        for (; value >= 128; value >>= 7)
        {
            WriteByte(value | 128);
        }

        WriteByte(value);
    }

    public void WriteBytes(scoped ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(buffer[Length..]);
        Length += bytes.Length;
    }

    public void WriteBinary(scoped ReadOnlySpan<byte> bytes)
    {
        WriteUInt16(bytes.Length);
        WriteBytes(bytes);
    }
}

using System.Buffers.Binary;
using System.Text;
using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Wire;

/// <summary>Reads MQTT's data types from a packet's body. Invalid input throws an <see cref="MqttException"/>.</summary>
internal ref struct PacketReader(ReadOnlySpan<byte> body)
{
    public ReadOnlySpan<byte> Rest { get; private set; } = body;

    public readonly bool IsAtEnd => Rest.IsEmpty;

    /// <summary>Returns false if the number is incomplete.</summary>
    /// <param name="isStrict">Whether it must have its shortest encoding, as in version 5.</param>
    public static bool TryReadVarInt(ReadOnlySpan<byte> input, bool isStrict, out int value, out int length)
    {
        (value, length) = (0, 0);
        while (length < input.Length)
        {
            var next = input[length];
            value |= (next & 127) << (7 * length++);
            if (next >= 128 ? length == 4 : isStrict && next == 0 && length > 1)
            {
                throw MqttException.Malformed("a variable byte integer is too long");
            }

            if (next < 128)
            {
                return true;
            }
        }

        return false;
    }

    public ReadOnlySpan<byte> Take(int count)
    {
        var taken = count <= Rest.Length ? Rest[..count] : throw MqttException.Malformed("a field extends beyond the end of its packet");
        Rest = Rest[count..];
        return taken;
    }

    public byte ReadByte() => Take(1)[0];

    public ushort ReadUInt16() => BinaryPrimitives.ReadUInt16BigEndian(Take(2));

    public uint ReadUInt32() => BinaryPrimitives.ReadUInt32BigEndian(Take(4));

    public ushort ReadPacketId() => ReadUInt16() is > 0 and var id ? id : throw MqttException.Violation("a packet identifier is 0");

    public int ReadVarInt()
    {
        Take(TryReadVarInt(Rest, isStrict: true, out var value, out var length) ? length : int.MaxValue);
        return value;
    }

    public ReadOnlySpan<byte> ReadBinary() => Take(ReadUInt16());

    public ReadOnlySpan<byte> ReadUtf8()
    {
        var bytes = ReadBinary();
        return TopicFilters.IsText(bytes) ? bytes : throw MqttException.Malformed("a string contains U+0000 or ill-formed UTF-8");
    }

    public string ReadString() => Encoding.UTF8.GetString(ReadUtf8());

    public readonly void ExpectEnd()
    {
        if (!IsAtEnd)
        {
            throw MqttException.Malformed("a packet has bytes after its last field");
        }
    }
}

namespace ActorBroker.Mqtt.Wire;

internal enum PacketType : byte
{
    Connect = 1,
    ConnAck,
    Publish,
    PubAck,
    PubRec,
    PubRel,
    PubComp,
    Subscribe,
    SubAck,
    Unsubscribe,
    UnsubAck,
    PingReq,
    PingResp,
    Disconnect,
    Auth,
}

/// <summary>The first two to five bytes of a packet.</summary>
internal readonly record struct FixedHeader(PacketType Type, int Flags, int HeaderBytes, int BodyBytes)
{
    public const int MaxBodyBytes = 268_435_455;

    public int PacketBytes => HeaderBytes + BodyBytes;

    /// <summary>Returns false if the header is incomplete.</summary>
    /// <exception cref="MqttException">The type, the flags or the length are invalid.</exception>
    /// <param name="isVersion3">Whether to ignore the flags that MQTT 3.1 leaves unused, or sets when it repeats a packet.</param>
    public static bool TryRead(ReadOnlySpan<byte> input, bool isVersion5, out FixedHeader header, bool isVersion3 = false)
    {
        header = default;
        if (input.IsEmpty)
        {
            return false;
        }

        var (type, flags) = ((PacketType)(input[0] >> 4), input[0] & 15);
        if (isVersion3)
        {
            flags = type != PacketType.Publish ? FlagsOf(type) : (flags & 6) == 0 ? flags & 1 : flags;
        }

        if (type == 0 || (type == PacketType.Publish ? (flags & 6) == 6 : flags != FlagsOf(type)))
        {
            throw MqttException.Malformed($"a packet starts with the invalid byte 0x{input[0]:X2}");
        }

        if (!PacketReader.TryReadVarInt(input[1..], isVersion5, out var bodyBytes, out var length))
        {
            return false;
        }

        header = new(type, flags, 1 + length, bodyBytes);
        return true;
    }

    public static int FlagsOf(PacketType type) => type is PacketType.PubRel or PacketType.Subscribe or PacketType.Unsubscribe ? 2 : 0;
}

using ActorBroker.Mqtt.Topics;

namespace ActorBroker.Mqtt.Wire;

/// <summary>Decodes the bodies of clients' packets. Whatever the specifications forbid throws an <see cref="MqttException"/>.</summary>
internal static class PacketDecoder
{
    /// <summary>The length of the protocol's name and level at the start of CONNECT.</summary>
    public const int ProtocolBytes = 7;

    private const int MaxFilters = 20_000;

    /// <summary>The bit of the protocol level that Mosquitto's try_private sets. Version 5 has subscription options instead.</summary>
    private const int BridgeFlag = 0x80;

    /// <summary>Returns whether a CONNECT packet, which may be incomplete, is of version 5.</summary>
    public static bool IsVersion5(ReadOnlySpan<byte> body) => body.StartsWith("\0\u0004MQTT\u0005"u8);

    /// <summary>Returns whether the start of a CONNECT packet requests a persistent session; false if it does not show that.</summary>
    public static bool RequestsPersistence(ReadOnlySpan<byte> start)
    {
        try
        {
            if (!FixedHeader.TryRead(start, isVersion5: false, out var header) || header.Type != PacketType.Connect)
            {
                return false;
            }

            var reader = new PacketReader(start[header.HeaderBytes..]);
            reader.ReadBinary();
            var level = reader.ReadByte() & ~BridgeFlag;
            var isClean = (reader.ReadByte() & 2) != 0;
            reader.ReadUInt16();
            return level == 5 ? PacketProperties.Read(ref reader, PacketType.Connect).Find(PropertyId.SessionExpiry) > 0 : !isClean;
        }
        catch (MqttException)
        {
            return false;
        }
    }

    public static ConnectPacket ReadConnect(ReadOnlySpan<byte> body)
    {
        var reader = new PacketReader(body);
        var (name, sent) = (reader.ReadString(), reader.ReadByte());
        var level = sent & ~BridgeFlag;
        if ((name, level) is not (("MQIsdp", 3) or ("MQTT", 4)) && !IsVersion5(body))
        {
            throw name is "MQTT" or "MQIsdp"
                ? new(ReasonCode.UnsupportedProtocolVersion, $"protocol level {sent} is not supported; use MQTT 3.1, 3.1.1 or 5")
                : MqttException.Malformed("the protocol's name is not MQTT");
        }

        var flags = reader.ReadByte();
        var (hasWill, willQos, hasUser, hasPassword) = ((flags & 4) != 0, (byte)((flags >> 3) & 3), (flags & 128) != 0, (flags & 64) != 0);
        var hasStrayFlags = (flags & 1) != 0 || (!hasWill && (flags & 56) != 0);
        if (willQos == 3 || (level > 3 && hasStrayFlags) || (level == 4 && hasPassword && !hasUser))
        {
            throw MqttException.Malformed($"the connect flags 0x{flags:X2} are invalid");
        }

        var keepAlive = reader.ReadUInt16();
        var properties = level == 5 ? PacketProperties.Read(ref reader, PacketType.Connect) : PacketProperties.None;
        var clientId = reader.ReadString();
        var willProperties = hasWill && level == 5 ? PacketProperties.ReadOfWill(ref reader) : PacketProperties.None;
        var packet = new ConnectPacket(clientId, (flags & 2) != 0, keepAlive, properties)
        {
            Will = hasWill
                ? new(CheckName(reader.ReadUtf8()).ToArray(), reader.ReadBinary().ToArray(), willQos, (flags & 32) != 0, willProperties)
                : null,
            Version = level,
            IsBridge = sent != level,

            // In MQTT 3.1, the packet's length takes precedence over these flags.
            UserName = hasUser && (level > 3 || !reader.IsAtEnd) ? reader.ReadString() : null,
            Password = hasPassword && (level > 3 || !reader.IsAtEnd) ? reader.ReadBinary().ToArray() : null,
        };
        reader.ExpectEnd();
        return properties.Has(PropertyId.AuthenticationData) && !properties.Has(PropertyId.AuthenticationMethod)
            ? throw MqttException.Violation("authentication data requires an authentication method")
            : packet;
    }

    public static PublishPacket ReadPublish(ReadOnlySpan<byte> body, int flags, bool isVersion5)
    {
        var reader = new PacketReader(body);
        var topic = reader.ReadUtf8();
        var qos = (byte)((flags >> 1) & 3);
        var packetId = qos > 0 ? reader.ReadPacketId() : default;
        var properties = isVersion5 ? PacketProperties.Read(ref reader, PacketType.Publish) : PacketProperties.None;
        if ((qos == 0 && (flags & 8) != 0) || properties.Has(PropertyId.SubscriptionId))
        {
            throw MqttException.Violation("a client's PUBLISH must not have a subscription identifier, or DUP at QoS 0");
        }

        if (topic.IsEmpty && !properties.Has(PropertyId.TopicAlias))
        {
            throw MqttException.Violation("a PUBLISH has neither a topic nor an alias");
        }

        return new()
        {
            Topic = topic.IsEmpty ? topic : CheckName(topic),
            Payload = reader.Rest,
            Properties = properties,
            PacketId = packetId,
            Qos = qos,
            Retain = (flags & 1) != 0,
        };
    }

    /// <summary>Reads PUBACK, PUBREC, PUBREL or PUBCOMP.</summary>
    public static (ushort PacketId, bool IsFailure) ReadAcknowledgement(ReadOnlySpan<byte> body, PacketType type, bool isVersion5)
    {
        var reader = new PacketReader(body);
        var packetId = reader.ReadPacketId();
        return (packetId, ReadReason(ref reader, type, isVersion5).Code >= 0x80);
    }

    public static (bool PublishesWill, uint? SessionExpiry) ReadDisconnect(ReadOnlySpan<byte> body, bool isVersion5)
    {
        var reader = new PacketReader(body);
        var (code, properties) = ReadReason(ref reader, PacketType.Disconnect, isVersion5);
        return (code != 0, properties.Find(PropertyId.SessionExpiry));
    }

    /// <summary>Reads SUBSCRIBE or UNSUBSCRIBE. In version 5, an invalid filter gets a reason code of its own.</summary>
    public static FilterPacket ReadFilters(ReadOnlySpan<byte> body, PacketType type, bool isVersion5)
    {
        var reader = new PacketReader(body);
        var packetId = reader.ReadPacketId();
        var properties = isVersion5 ? PacketProperties.Read(ref reader, type) : PacketProperties.None;
        List<FilterRequest> filters = [];
        while (!reader.IsAtEnd)
        {
            var filter = filters.Count < MaxFilters
                ? reader.ReadString()
                : throw new MqttException(ReasonCode.QuotaExceeded, $"a packet has more than {MaxFilters} filters");
            var options = type == PacketType.Subscribe ? reader.ReadByte() : 0;
            if (options >= (isVersion5 ? 64 : 3)
                || (!isVersion5 && !TopicFilters.IsShared(filter) && TopicFilters.PatternOf(filter) is null))
            {
                throw MqttException.Malformed("a subscription has an invalid filter or reserved options");
            }

            var request =
                new FilterRequest(filter, (byte)(options & 3), (options & 4) != 0, (options & 8) != 0, (RetainHandling)(options >> 4));
            filters.Add(request.Qos == 3 || request.RetainHandling > RetainHandling.Never
                || (request.NoLocal && TopicFilters.IsShared(filter))
                ? throw MqttException.Violation($"the subscription options 0x{options:X2} are not valid for their filter")
                : request);
        }

        return filters is []
            ? throw MqttException.Violation($"{type} needs at least one filter")
            : new(packetId, (int)(properties.Find(PropertyId.SubscriptionId) ?? 0), filters);
    }

    private static (byte Code, PacketProperties Properties) ReadReason(ref PacketReader reader, PacketType type, bool isVersion5)
    {
        var code = isVersion5 && !reader.IsAtEnd ? reader.ReadByte() : default;
        var properties = isVersion5 && !reader.IsAtEnd ? PacketProperties.Read(ref reader, type) : PacketProperties.None;
        reader.ExpectEnd();
        return (code, properties);
    }

    private static ReadOnlySpan<byte> CheckName(ReadOnlySpan<byte> topic) => topic.IsEmpty || topic.ContainsAny((byte)'+', (byte)'#')
        ? throw new MqttException(ReasonCode.TopicNameInvalid, "a topic name is empty or contains a wildcard")
        : topic;
}

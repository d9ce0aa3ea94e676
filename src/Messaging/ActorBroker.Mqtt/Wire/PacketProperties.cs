using System.Buffers;
using ActorBroker.Mqtt.Topics;
using static ActorBroker.Mqtt.Wire.PropertyId;

namespace ActorBroker.Mqtt.Wire;

internal enum PropertyId : byte
{
    PayloadFormat = 1,
    MessageExpiry = 2,
    ContentType = 3,
    ResponseTopic = 8,
    CorrelationData = 9,
    SubscriptionId = 11,
    SessionExpiry = 17,
    AssignedClientId = 18,
    ServerKeepAlive = 19,
    AuthenticationMethod = 21,
    AuthenticationData = 22,
    RequestProblemInformation = 23,
    WillDelay = 24,
    RequestResponseInformation = 25,
    ServerReference = 28,
    ReasonString = 31,
    ReceiveMaximum = 33,
    TopicAliasMaximum = 34,
    TopicAlias = 35,
    UserProperty = 38,
    MaximumPacketSize = 39,
}

/// <summary>The properties of a client's packet in version 5.</summary>
internal sealed class PacketProperties
{
    public static readonly PacketProperties None = new();

    private static readonly long OfMessages = Mask(PayloadFormat, ContentType, ResponseTopic, CorrelationData, UserProperty);
    private static readonly long OfConnect = Mask(
        SessionExpiry, AuthenticationMethod, AuthenticationData, RequestProblemInformation, RequestResponseInformation, ReceiveMaximum,
        TopicAliasMaximum, MaximumPacketSize, UserProperty);

    private readonly List<(PropertyId Id, uint Value)> numbers = [];
    private ArrayBufferWriter<byte>? forwarded;
    private long present;

    /// <summary>Gets the encoded properties that subscribers get unchanged.</summary>
    public ReadOnlyMemory<byte> Forwarded => forwarded?.WrittenMemory ?? default;

    public static PacketProperties ReadOfWill(ref PacketReader reader) => Read(ref reader, OfMessages | Mask(MessageExpiry, WillDelay));

    public static PacketProperties Read(ref PacketReader reader, PacketType type) => Read(ref reader, type switch
    {
        PacketType.Publish => OfMessages | Mask(MessageExpiry, TopicAlias, SubscriptionId),
        PacketType.Connect => OfConnect,
        PacketType.Subscribe => Mask(SubscriptionId, UserProperty),
        PacketType.Unsubscribe => Mask(UserProperty),
        PacketType.Disconnect => Mask(SessionExpiry, ReasonString, ServerReference, UserProperty),
        _ => Mask(ReasonString, UserProperty),
    });

    public bool Has(PropertyId id) => (present & Mask(id)) != 0;

    public uint? Find(PropertyId id)
    {
        foreach (var number in numbers)
        {
            if (number.Id == id)
            {
                return number.Value;
            }
        }

        return null;
    }

    private static long Mask(params ReadOnlySpan<PropertyId> ids)
    {
        var mask = 0L;
        foreach (var id in ids)
        {
            mask |= (int)id < 63 ? 1L << (int)id : 0;
        }

        return mask;
    }

    private static PacketProperties Read(ref PacketReader packet, long allowed)
    {
        var reader = new PacketReader(packet.Take(packet.ReadVarInt()));
        var properties = reader.IsAtEnd ? None : new();
        while (!reader.IsAtEnd)
        {
            var start = reader.Rest;
            var id = (PropertyId)reader.ReadByte();
            if ((allowed & Mask(id)) == 0)
            {
                throw MqttException.Malformed($"property 0x{(int)id:X2} is not valid in this packet");
            }

            if (id != UserProperty && properties.Has(id))
            {
                throw MqttException.Violation($"the property {id} occurs twice");
            }

            properties.present |= Mask(id);
            properties.ReadValue(ref reader, id);
            if ((OfMessages & Mask(id)) != 0)
            {
                (properties.forwarded ??= new(start.Length)).Write(start[..^reader.Rest.Length]);
            }
        }

        return properties;
    }

    private void ReadValue(ref PacketReader reader, PropertyId id)
    {
        switch (id)
        {
            case PayloadFormat or RequestProblemInformation or RequestResponseInformation:
                Add(id, reader.ReadByte());
                break;
            case ReceiveMaximum or TopicAliasMaximum or TopicAlias:
                Add(id, reader.ReadUInt16());
                break;
            case MessageExpiry or SessionExpiry or WillDelay or MaximumPacketSize:
                Add(id, reader.ReadUInt32());
                break;
            case SubscriptionId:
                Add(id, (uint)reader.ReadVarInt());
                break;
            case CorrelationData or AuthenticationData:
                reader.ReadBinary();
                break;
            case UserProperty:
                reader.ReadUtf8();
                reader.ReadUtf8();
                break;
            default:
                if (!TopicFilters.IsName(reader.ReadUtf8()) && id == ResponseTopic)
                {
                    throw MqttException.Violation("the response topic is empty or contains a wildcard");
                }

                break;
        }
    }

    private void Add(PropertyId id, uint value) => numbers.Add(
        (id, value) is (PayloadFormat or RequestProblemInformation or RequestResponseInformation, > 1)
            or (ReceiveMaximum or MaximumPacketSize or SubscriptionId, 0)
            ? throw MqttException.Violation($"the property {id} has the invalid value {value}")
            : (id, value));
}

using System.Text;

namespace ActorBroker.Mqtt.Tests.Raw;

internal enum Kind
{
    Connect = 1, ConnAck, Publish, PubAck, PubRec, PubRel, PubComp, Subscribe, SubAck, Unsubscribe, UnsubAck, PingReq, PingResp, Disconnect,
}

/// <summary>The property identifiers of MQTT 5, section 2.2.2.2.</summary>
internal enum Prop
{
    PayloadFormat = 0x01, MessageExpiry = 0x02, ContentType = 0x03, ResponseTopic = 0x08, CorrelationData = 0x09, SubscriptionId = 0x0B,
    SessionExpiry = 0x11, AssignedClientId = 0x12, ServerKeepAlive = 0x13, AuthenticationMethod = 0x15, AuthenticationData = 0x16,
    RequestProblemInformation = 0x17, WillDelay = 0x18, RequestResponseInformation = 0x19, ResponseInformation = 0x1A,
    ServerReference = 0x1C, ReasonString = 0x1F, ReceiveMaximum = 0x21, TopicAliasMaximum = 0x22, TopicAlias = 0x23, MaximumQos = 0x24,
    RetainAvailable = 0x25, User = 0x26, MaximumPacketSize = 0x27, WildcardsAvailable = 0x28, SubscriptionIdsAvailable = 0x29,
    SharedAvailable = 0x2A,
}

/// <summary>Encodes packets from the specifications' text, without the product's codec.</summary>
internal static class Packets
{
    public const int NoLocal = 0x04;
    public const int RetainAsPublished = 0x08;
    public const int RetainedIfNew = 0x10;
    public const int RetainedNever = 0x20;

    public static byte[] Ping => [0xC0, 0];

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    public static byte[] Hex(string digits) => Convert.FromHexString(digits.Replace(" ", "", StringComparison.Ordinal));

    public static byte[] Number(long value, int bytes = 2) =>
        [.. Enumerable.Range(1, bytes).Select(index => (byte)(value >> (8 * (bytes - index))))];

    public static byte[] VarInt(long value) => value < 128 ? [(byte)value] : [(byte)(value | 128), .. VarInt(value >> 7)];

    public static byte[] Binary(byte[] bytes) => [.. Number(bytes.Length), .. bytes];

    public static byte[] Text(string text) => Binary(Utf8(text));

    public static byte[] Join(params IEnumerable<byte[]> parts)
    {
        List<byte> bytes = [];
        foreach (var part in parts)
        {
            bytes.AddRange(part);
        }

        return [.. bytes];
    }

    public static byte[] Frame(int first, params byte[][] parts) =>
        Join([[(byte)first], VarInt(parts.Sum(static part => part.Length)), .. parts]);

    /// <summary>Returns a property list with its length; nothing in version 4, which is MQTT 3.1.1.</summary>
    public static byte[] Properties(int version, params byte[][] properties) =>
        version == 5 ? Join([VarInt(properties.Sum(static one => one.Length)), .. properties]) : [];

    /// <summary>Returns the size of a numeric property's value; 0 for other types.</summary>
    public static int SizeOf(Prop id) => id switch
    {
        Prop.MessageExpiry or Prop.SessionExpiry or Prop.WillDelay or Prop.MaximumPacketSize => 4,
        Prop.ServerKeepAlive or Prop.ReceiveMaximum or Prop.TopicAliasMaximum or Prop.TopicAlias => 2,
        Prop.PayloadFormat or Prop.RequestProblemInformation or Prop.RequestResponseInformation or Prop.MaximumQos
            or Prop.RetainAvailable or >= Prop.WildcardsAvailable => 1,
        _ => 0,
    };

    public static byte[] Of(this Prop id, long value) =>
        [(byte)id, .. id == Prop.SubscriptionId ? VarInt(value) : Number(value, SizeOf(id))];

    public static byte[] Of(this Prop id, params string[] texts) => [(byte)id, .. Join(texts.Select(Text))];

    public static byte[] Ack(Kind kind, int id, params byte[] rest) =>
        Frame(((int)kind << 4) | (kind == Kind.PubRel ? 2 : 0), Number(id), rest);
}

/// <summary>A message to publish, or a will.</summary>
internal sealed record Message(string Topic, string Payload = "", int Qos = 1, bool Retain = false)
{
    public byte[][] Properties { get; init; } = [];

    public byte[] Encode(int version, int id = 1, bool isDuplicate = false) => Packets.Frame(
        0x30 | (isDuplicate ? 8 : 0) | (Qos << 1) | (Retain ? 1 : 0), Packets.Text(Topic), Qos > 0 ? Packets.Number(id) : [],
        Packets.Properties(version, Properties), Packets.Utf8(Payload));
}

/// <summary>A CONNECT packet. Version 4 is MQTT 3.1.1.</summary>
internal sealed record Login(int Version = 5)
{
    public string Id { get; init; } = MqttCluster.UniqueName("c");

    public bool IsClean { get; init; } = true;

    public bool IsBridge { get; init; }

    public int KeepAlive { get; init; }

    public long? Expiry { get; init; }

    public byte[][] Properties { get; init; } = [];

    public Message? Will { get; init; }

    public string? User { get; init; }

    public string? Password { get; init; }

    public static Login Persistent(int version = 5) => new(version) { IsClean = false, Expiry = uint.MaxValue };

    public byte[] Encode()
    {
        var flags = (IsClean ? 2 : 0) | (User is null ? 0 : 128) | (Password is null ? 0 : 64)
            | (Will is null ? 0 : 4 | (Will.Qos << 3) | (Will.Retain ? 32 : 0));
        return Packets.Frame(
            0x10, Packets.Text(Version == 3 ? "MQIsdp" : "MQTT"), [(byte)(Version | (IsBridge ? 128 : 0)), (byte)flags],
            Packets.Number(KeepAlive),
            Packets.Properties(Version, [Expiry is { } seconds ? Prop.SessionExpiry.Of(seconds) : [], .. Properties]), Packets.Text(Id),
            Will is null ? [] : Packets.Properties(Version, Will.Properties),
            Packets.Join(new[] { Will?.Topic, Will?.Payload, User, Password }.OfType<string>().Select(Packets.Text)));
    }
}

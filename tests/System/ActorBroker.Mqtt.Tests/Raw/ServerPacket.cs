using System.Text;

namespace ActorBroker.Mqtt.Tests.Raw;

/// <summary>A packet from the server. Decoding it fails the test if it breaks a rule of the format.</summary>
internal sealed class ServerPacket
{
    private static readonly UTF8Encoding Strict = new(false, throwOnInvalidBytes: true);

    private readonly byte[] body;
    private readonly List<(Prop Id, long Number, string Text)> properties = [];
    private int at;

    public ServerPacket(int first, byte[] body, int version)
    {
        (Kind, Flags, this.body) = ((Kind)(first >> 4), first & 15, body);
        Assert.True(Kind == Kind.Publish ? Qos < 3 && (Qos > 0 || !IsDuplicate) : Flags == (Kind == Kind.PubRel ? 2 : 0), "invalid flags");
        Assert.True(version == 5 || Kind != Kind.Disconnect, "MQTT 3.1.1 has no DISCONNECT from the server");
        Topic = Kind == Kind.Publish ? ReadText() : "";
        IsSessionPresent = Kind == Kind.ConnAck && ReadNumber(1) == 1;
        if (Kind is not (Kind.ConnAck or Kind.PingResp or Kind.Disconnect) && (Kind != Kind.Publish || Qos > 0))
        {
            Id = (int)ReadNumber(2);
            Assert.True(Id > 0, "packet id 0");
        }

        var hasRest = Kind is Kind.Publish or Kind.SubAck or Kind.UnsubAck;
        Code = Kind == Kind.ConnAck || (version == 5 && !hasRest && at < body.Length) ? (int)ReadNumber(1) : 0;
        if (version == 5 && (hasRest || Kind == Kind.ConnAck || at < body.Length))
        {
            ReadProperties();
        }

        Rest = body[at..];
        Assert.True(hasRest || Rest.Length == 0, "extra bytes");
    }

    public Kind Kind { get; }

    public int Flags { get; }

    public int Id { get; }

    public int Code { get; }

    public bool IsSessionPresent { get; }

    /// <summary>Gets the topic, which is empty if an alias replaces it.</summary>
    public string Topic { get; }

    /// <summary>Gets the payload, or the reason codes of SUBACK and UNSUBACK.</summary>
    public byte[] Rest { get; }

    public string Payload => Encoding.UTF8.GetString(Rest);

    public int Qos => (Flags >> 1) & 3;

    public bool Retain => (Flags & 1) != 0;

    public bool IsDuplicate => (Flags & 8) != 0;

    public int Size => 1 + Packets.VarInt(body.Length).Length + body.Length;

    public long[] SubscriptionIds =>
        [.. properties.Where(static one => one.Id == Prop.SubscriptionId).Select(static one => one.Number).Order()];

    /// <summary>Gets the user properties in their order, each as NAME=VALUE.</summary>
    public string[] UserProperties => [.. properties.Where(static one => one.Id == Prop.User).Select(static one => one.Text)];

    public long? Number(Prop id) => properties.Where(one => one.Id == id).Select(static one => (long?)one.Number).SingleOrDefault();

    public string? Text(Prop id) => properties.Where(one => one.Id == id).Select(static one => one.Text).SingleOrDefault();

    public override string ToString() => $"{Kind} {Id} 0x{Code:X2} {Topic} {Text(Prop.ReasonString)}";

    private void ReadProperties()
    {
        var end = ReadVarInt() + at;
        while (at < end)
        {
            var id = (Prop)ReadNumber(1);
            Assert.True(Enum.IsDefined(id) && (id is Prop.User or Prop.SubscriptionId || Text(id) is null), $"unknown or repeated: {id}");
            properties.Add(id switch
            {
                Prop.SubscriptionId => (id, ReadVarInt(), ""),
                Prop.User => (id, 0, $"{ReadText()}={ReadText()}"),
                _ when Packets.SizeOf(id) is > 0 and var size => (id, ReadNumber(size), ""),
                _ => (id, 0, ReadText()),
            });
        }

        Assert.True(end == at, "a property extends beyond its list");
    }

    private long ReadNumber(int bytes) => body[at..(at += bytes)].Aggregate(0L, static (value, next) => (value << 8) | next);

    private long ReadVarInt() => body[at++] is var next && next < 128 ? next : (next & 127) + (ReadVarInt() << 7);

    private string ReadText()
    {
        var length = (int)ReadNumber(2);
        return Strict.GetString(body[at..(at += length)]);
    }
}

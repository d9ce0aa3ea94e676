using System.Text;

namespace ActorBroker.Fuzz.Mqtt;

/// <summary>Generates valid packets of a client without the product's codec, and damages bytes.</summary>
internal sealed class MqttPacketSource(Random random)
{
    private static readonly string[] Levels = ["a", "b", "", "$s", "\u00e9"];
    private static readonly byte[] EdgeBytes =
        [0, 1, 0x7F, 0x80, 0xC0, 0xED, 0xFF, (byte)'#', (byte)'+', (byte)'/', (byte)'\r', (byte)'\n'];
    private static readonly string[] Texts =
    [
        "", "0", "1", "2", "true", "4294967296", "-1", "a/b", "\U0001F600", "mqtt.qos", "mqtt.retain", "mqtt.id", "mqtt.client-id",
        "mqtt.message-expiry", "mqtt.payload-format", "mqtt.content-type", "mqtt.response-topic", "mqtt.correlation-data", "mqtt.user.",
        "mqtt.user.mqtt.qos", new('x', 200),
    ];

    public string Word() => Pick(Texts);

    public string Topic() => string.Join('/', random.GetItems(Levels, random.Next(1, 4))) is not "" and var topic ? topic : "a";

    public string Filter() => string.Join('/', Topic().Split('/').Select(level => random.Next(3) == 0 ? "+" : level)) is var filter
        && random.Next(3) > 0 ? filter : random.Next(8) == 0 ? "#" : $"{filter}/#";

    public byte[] Packet(bool isVersion5)
    {
        var (id, qos) = (new byte[] { (byte)random.Next(256), (byte)random.Next(1, 256) }, random.Next(3));
        byte[] reason = isVersion5 ? [Pick<byte>(0, 0x80), .. Properties(true, [0x1F, .. Text(Word())])] : [];
        return random.Next(8) switch
        {
            0 => Frame(0x10, ConnectBody(isVersion5)),
            1 => Frame(0x82, id, Properties(isVersion5, [0x0B, .. VarInt(random.Next(1, 1 << 28))]), Filters(isVersion5, hasOptions: true)),
            2 => Frame(0xA2, id, Properties(isVersion5), Filters(isVersion5, hasOptions: false)),
            3 => Frame(Pick(0x40, 0x50, 0x62, 0x70), id, reason),
            4 => Frame(0xE0, reason),
            _ => Frame(
                0x30 | (qos << 1) | random.Next(2), Text(Topic()), qos > 0
                    ? id
                    : [], MessageProperties(isVersion5, [0x23, .. id]), Text(Word())),
        };
    }

    /// <summary>Damages a packet. It mostly keeps the length right, so that the damage reaches the body's decoder.</summary>
    public byte[] DamagePacket(byte[] packet) => random.Next(4) == 0
        ? Damage(packet)
        : Frame(random.Next(10) == 0 ? random.Next(256) : packet[0], Damage(packet[(packet[1] < 128 ? 2 : 3)..]));

    public byte[] Damage(byte[] bytes)
    {
        for (var count = random.Next(1, 4); count > 0 && bytes.Length > 0; count--)
        {
            var at = random.Next(bytes.Length);
            bytes = random.Next(6) switch
            {
                0 => bytes[..at],
                1 => [.. bytes[..at], .. bytes[random.Next(bytes.Length)..]],
                2 => [.. bytes[..at], Pick(EdgeBytes), .. bytes[at..]],
                3 => [.. bytes[..at], Pick(EdgeBytes), .. bytes[(at + 1)..]],
                _ => [.. bytes[..at], (byte)(bytes[at] ^ (1 << random.Next(8))), .. bytes[(at + 1)..]],
            };
        }

        return bytes;
    }

    private static byte[] VarInt(int value) => value < 128 ? [(byte)value] : [(byte)(value | 128), .. VarInt(value >> 7)];

    private static byte[] Text(string text)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        return [(byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes];
    }

    private static byte[] Sized(IEnumerable<byte[]> parts)
    {
        byte[] bytes = [.. parts.SelectMany(static part => part)];
        return [.. VarInt(bytes.Length), .. bytes];
    }

    private static byte[] Frame(int first, params byte[][] parts) => [(byte)first, .. Sized(parts)];

    private T Pick<T>(params T[] items) => items[random.Next(items.Length)];

    private byte[][] ConnectBody(bool isVersion5)
    {
        var (hasWill, hasUser) = (random.Next(2) == 0, random.Next(2) == 0);
        var flags = Pick(0, 2) | (hasWill ? 4 | (random.Next(3) << 3) | Pick(0, 32) : 0) | (hasUser ? 192 : 0);
        return
        [
            Text("MQTT"), [isVersion5 ? (byte)5 : (byte)4, (byte)flags, 0, 60],
            Properties(
                isVersion5, [0x11, 0, 0, 0, 9], [0x21, 0, 1], [0x27, 0, 0, 1, 0], [0x22, 0, 2], [0x17, 0], [0x19, 1], [0x15, .. Text("m")]),
            Text(Word()), hasWill ? [.. MessageProperties(isVersion5, [0x18, 0, 0, 0, 5]), .. Text(Topic()), .. Text(Word())] : [],
            hasUser ? [.. Text(Word()), .. Text(Word())] : [],
        ];
    }

    private byte[] Filters(bool isVersion5, bool hasOptions) =>
    [
        .. Enumerable.Range(0, random.Next(1, 4)).SelectMany(_ => Text(Pick("", "$share/g/") + Filter())
            .Concat(hasOptions ? [(byte)(random.Next(3) | (isVersion5 ? Pick(0, 8, 16, 32) : 0))] : [])),
    ];

    private byte[] MessageProperties(bool isVersion5, byte[] own) => Properties(
        isVersion5, own, [0x01, Pick<byte>(0, 1)], [0x02, Pick(EdgeBytes), 0, 0, Pick(EdgeBytes)], [0x03, .. Text(Word())],
        [0x08, .. Text(Topic())], [0x09, 0, 1, Pick(EdgeBytes)]);

    /// <summary>Returns some of the candidates and some user properties, in any order.</summary>
    private byte[] Properties(bool isVersion5, params byte[][] candidates)
    {
        byte[][] all = [.. candidates, [0x26, .. Text(Word()), .. Text(Word())], [0x26, .. Text(Word()), .. Text(Word())]];
        random.Shuffle(all);
        return isVersion5 ? Sized(all.Take(random.Next(all.Length + 1))) : [];
    }
}

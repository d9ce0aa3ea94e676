using System.Text;

namespace ActorBroker.MqttLoad;

/// <summary>Encodes packets of MQTT 3.1.1, which every broker accepts. Workloads encode them once, and then only patch numbers.</summary>
internal static class Packets
{
    public const int ConnAck = 2, Publish = 3, PubAck = 4, SubAck = 9;
    private const int KeepAliveSeconds = 3600;

    public static byte[] EncodeConnect(string clientId, bool isPersistent, string? willTopic = null)
    {
        const int Clean = 0x02, WillAtQos1 = 0x0C;
        var flags = (byte)((isPersistent ? 0 : Clean) | (willTopic is null ? 0 : WillAtQos1));
        byte[] will = willTopic is null ? [] : [.. Text(willTopic), .. Text("offline")];
        return Frame(0x10, [.. Text("MQTT"), 4, flags, .. Number(KeepAliveSeconds), .. Text(clientId), .. will]);
    }

    public static byte[] EncodeSubscribe(string filter, int qos) => Frame(0x82, [.. Number(1), .. Text(filter), (byte)qos]);

    /// <summary>The payload is the end of the packet. At QoS 1, the packet id is in the two bytes before it.</summary>
    public static byte[] EncodePublish(string topic, int qos, int payloadBytes, int packetId = 1)
    {
        var payload = new byte[payloadBytes];
        Random.Shared.NextBytes(payload);
        return Frame(0x30 | (qos << 1), [.. Text(topic), .. qos == 0 ? [] : Number(packetId), .. payload]);
    }

    /// <summary>Returns whether the bytes start with a whole packet, and where its body is.</summary>
    public static bool TryFindBody(ReadOnlySpan<byte> bytes, out int start, out int length)
    {
        for ((start, length) = (1, 0); start < bytes.Length;)
        {
            length |= (bytes[start] & 0x7F) << (7 * (start - 1));
            if (bytes[start++] < 0x80)
            {
                return start + length <= bytes.Length;
            }
        }

        return false;
    }

    private static byte[] Frame(int header, byte[] body)
    {
        using var packet = new MemoryStream();
        using var writer = new BinaryWriter(packet);
        writer.Write((byte)header);
        writer.Write7BitEncodedInt(body.Length);
        writer.Write(body);
        return packet.ToArray();
    }

    private static byte[] Number(int value) => [(byte)(value >> 8), (byte)value];

    private static byte[] Text(string value) => [.. Number(Encoding.UTF8.GetByteCount(value)), .. Encoding.UTF8.GetBytes(value)];
}

using System.Text;

namespace ActorBroker.Mqtt.Simulation;

/// <summary>A client's encoding of packets, which shares no code with the server's.</summary>
internal static class DevicePackets
{
    public static byte[] Packet(int first, byte[] body) => body.Length < 128
        ? [(byte)first, (byte)body.Length, .. body]
        : [(byte)first, (byte)(body.Length | 128), (byte)(body.Length >> 7), .. body];

    public static byte[] Number(int value) => [(byte)(value >> 8), (byte)value];

    public static byte[] Text(string text) => [.. Number(text.Length), .. Encoding.ASCII.GetBytes(text)];

    public static byte[] Properties(bool isVersion5, params byte[] bytes) => isVersion5 ? [(byte)bytes.Length, .. bytes] : [];

    public static byte[] Connect(DeviceProfile device, string? will) => Packet(0x10,
    [
        .. Text("MQTT"), (byte)(device.IsVersion5 ? 5 : 4),
            (byte)((device.IsPersistent ? 0 : 2) | (will is null ? 0 : 4 | (device.WillQos << 3))),
        .. Number(DeviceProfile.KeepAliveSeconds),
        .. Properties(device.IsVersion5, [17, 0, 0, (byte)(device.IsPersistent ? 100 : 0), 0, 33, .. Number(device.ReceiveMaximum)]),
        .. Text(device.Id),
        .. will is null ? [] : (byte[])[.. Properties(device.IsVersion5, 24, 0, 0, 0, (byte)device.WillDelay), .. Text($"will/{device.Id}"),
            .. Text(will)],
    ]);

    public static byte[] Publish(bool isVersion5, DeviceMessage message, int id, bool isDuplicate) => Packet(
        0x30 | (isDuplicate ? 8 : 0) | (message.Qos << 1) | (message.Retain ? 1 : 0),
        [.. Text(message.Topic), .. message.Qos > 0
            ? Number(id)
            : [], .. Properties(isVersion5), .. Encoding.ASCII.GetBytes(message.Payload)]);

    public static byte[] Subscribe(bool isVersion5, string filter, int qos) =>
        Packet(0x82, [.. Number(ushort.MaxValue), .. Properties(isVersion5), .. Text(filter), (byte)qos]);

    public static byte[] Unsubscribe(bool isVersion5, string filter) =>
        Packet(0xA2, [.. Number(ushort.MaxValue), .. Properties(isVersion5), .. Text(filter)]);

    public static byte[] Acknowledge(int type, int id) => Packet((type << 4) | (type == 6 ? 2 : 0), Number(id));

    /// <summary>Removes the first packet from the input; null if it is incomplete.</summary>
    public static (int First, byte[] Body)? Take(ref byte[] input)
    {
        var (length, start) = input is [_, < 128 and var only, ..] ? (only, 2) : input is [_, var low, var high, ..]
            ? ((low & 127) | (high << 7), 3)
            : (0, 99);
        if (input.Length < start + length)
        {
            return null;
        }

        var packet = ((int)input[0], input[start..(start + length)]);
        input = input[(start + length)..];
        return packet;
    }

    public static (DeviceMessage Message, int Id) ReadPublish(bool isVersion5, int first, byte[] body)
    {
        var (qos, end) = ((first >> 1) & 3, 2 + body[1]);
        var start = end + (qos > 0 ? 2 : 0);
        start += isVersion5 ? 1 + body[start] : 0;
        return (
            new(Encoding.ASCII.GetString(body[2..end]), Encoding.ASCII.GetString(body[start..]), qos, (first & 1) != 0),
            qos > 0 ? (body[end] << 8) | body[end + 1] : 0);
    }
}

internal sealed record DeviceMessage(string Topic, string Payload, int Qos, bool Retain);

/// <param name="Filter">The subscription at QoS 2; null for none.</param>
/// <param name="WillQos">-1 for no will.</param>
internal sealed record DeviceProfile(
    string Id, bool IsVersion5, bool IsPersistent, int ReceiveMaximum, string? Filter, int WillQos, int WillDelay)
{
    public const int KeepAliveSeconds = 4;
}

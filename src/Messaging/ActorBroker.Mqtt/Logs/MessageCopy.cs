using System.Text;
using ActorBroker.Mqtt.Messages;

namespace ActorBroker.Mqtt.Logs;

/// <summary>Locates the messages that sessions wait for in a range of a stream. See docs/formats/mqtt.md.</summary>
/// <param name="Id">The key of the record that holds them.</param>
/// <param name="End">The end of the range; 0 for a record that is not in use and must be deleted.</param>
/// <param name="At">The record's offset in the topic of waiting messages.</param>
/// <param name="Bytes">The size of its value; 0 if the range was deleted before it could be copied.</param>
internal sealed record MessageCopy(long Id, int Stream = 0, long First = 0, long End = 0, long At = 0, int Bytes = 0)
{
    /// <summary>The maximum size of a value, which has room for the largest mqtt.max-packet-size.</summary>
    public const int MaxBytes = 50 << 20;

    private const byte Version = 1;

    public static byte[] Encode(IEnumerable<MqttMessage> messages)
    {
        using var buffer = new MemoryStream();
        using var writer = new BinaryWriter(buffer);
        writer.Write(Version);
        foreach (var message in messages)
        {
            WriteBytes(message.TopicBytes);
            WriteBytes(message.Payload);
            writer.Write(message.Qos);
            writer.Write(message.Retain);
            WriteBytes(message.Properties);
            WriteBytes(message.ClientId);
            writer.Write7BitEncodedInt64(message.Position.Offset);
            writer.Write7BitEncodedInt64(message.TimestampMs);
            writer.Write7BitEncodedInt64((message.ExpirySeconds + 1L) ?? 0);
            writer.Write7BitEncodedInt64(message.Token);
            writer.Write7BitEncodedInt64(message.Order?.Stamp ?? 0);
        }

        return buffer.ToArray();

        void WriteBytes(ReadOnlyMemory<byte> bytes)
        {
            writer.Write7BitEncodedInt(bytes.Length);
            writer.Write(bytes.Span);
        }
    }

    /// <summary>Returns null if the value is invalid.</summary>
    public static MqttMessage[]? Decode(LogStream stream, ReadOnlyMemory<byte> value)
    {
        using var buffer = new MemoryStream(value.ToArray());
        using var reader = new BinaryReader(buffer);
        if (buffer.ReadByte() != Version)
        {
            return null;
        }

        try
        {
            List<MqttMessage> messages = [];
            while (buffer.Position < buffer.Length)
            {
                var topic = ReadBytes();
                messages.Add(new(Encoding.UTF8.GetString(topic), topic, ReadBytes(), reader.ReadByte(), reader.ReadBoolean())
                {
                    KafkaTopic = stream.Topic,
                    Properties = ReadBytes(),
                    ClientId = ReadBytes(),
                    Position = new(stream.Number, reader.Read7BitEncodedInt64()),
                    TimestampMs = reader.Read7BitEncodedInt64(),
                    ExpirySeconds = reader.Read7BitEncodedInt64() is > 0 and var expiry ? (uint)(expiry - 1) : null,
                    Token = reader.Read7BitEncodedInt64(),
                    Order = reader.Read7BitEncodedInt64() is > 0 and var stamp ? new(stamp, []) : null,
                });
            }

            return [.. messages];
        }
        catch (Exception error) when (error is EndOfStreamException or FormatException)
        {
            return null;
        }

        byte[] ReadBytes() => reader.Read7BitEncodedInt() is var length && (uint)length <= buffer.Length - buffer.Position
            ? reader.ReadBytes(length)
            : throw new EndOfStreamException();
    }

    /// <summary>Returns null if the messages are missing.</summary>
    /// <exception cref="IOException">The topic of waiting messages is unavailable.</exception>
    public async Task<MqttMessage[]?> ReadAsync(IMessageLogs logs, LogStream stream) =>
        Bytes > 0 && await logs.ReadCopyAsync(this) is { } value ? Decode(stream, value) : null;
}

using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;

namespace ActorBroker.Services.Runtime.Messages;

/// <summary>The properties that AMQP and MQTT share. Each protocol writes its own headers, and also reads the other's.</summary>
internal static class SharedProperties
{
    public const string AmqpContentType = "amqp.content-type";
    public const string AmqpCorrelationId = "amqp.correlation-id";
    public const string AmqpReplyTo = "amqp.reply-to";
    public const string AmqpExpiration = "amqp.expiration";
    public const string MqttContentType = "mqtt.content-type";
    public const string MqttCorrelationData = "mqtt.correlation-data";
    public const string MqttResponseTopic = "mqtt.response-topic";
    public const string MqttExpiry = "mqtt.message-expiry";

    private static ReadOnlySpan<byte> BinaryPrefix => "mqtt-base64:"u8;

    /// <summary>AMQP's clients treat an id as text, so other bytes are encoded.</summary>
    public static string ToCorrelationId(ReadOnlySpan<byte> data) =>
        Utf8.IsValid(data) && !data.Contains((byte)0) && !data.StartsWith(BinaryPrefix)
            ? Encoding.UTF8.GetString(data)
            : Encoding.UTF8.GetString(BinaryPrefix) + Convert.ToBase64String(data);

    public static ReadOnlySpan<byte> ToCorrelationData(ReadOnlySpan<byte> id) =>
        id.StartsWith(BinaryPrefix) && Base64.IsValid(id[BinaryPrefix.Length..])
            ? Convert.FromBase64String(Encoding.UTF8.GetString(id[BinaryPrefix.Length..]))
            : id;
}

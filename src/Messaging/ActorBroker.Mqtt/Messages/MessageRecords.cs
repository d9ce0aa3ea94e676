using System.Buffers;
using System.Buffers.Text;
using System.Text;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Records;
using ActorBroker.Services.Runtime.Messages;

namespace ActorBroker.Mqtt.Messages;

/// <summary>Turns messages into records and back: the key is the topic, and the value the payload. See docs/formats/mqtt.md.</summary>
internal static class MessageRecords
{
    private const string Prefix = "mqtt.";

    /// <summary>Precedes a user property whose own name starts with <see cref="Prefix"/>.</summary>
    private const string Escape = "mqtt.user.";

    private const string Qos = "mqtt.qos";
    private const string Retain = "mqtt.retain";
    private const string ClientId = "mqtt.client-id";
    private const string Token = "mqtt.id";
    private const string Expiry = SharedProperties.MqttExpiry;
    private const string PayloadFormat = "mqtt.payload-format";
    private const string ContentType = SharedProperties.MqttContentType;
    private const string ResponseTopic = SharedProperties.MqttResponseTopic;
    private const string CorrelationData = SharedProperties.MqttCorrelationData;

    private static readonly byte[][] Digits = [[.. "0"u8], [.. "1"u8], [.. "2"u8]];
    private static readonly byte[] True = [.. "true"u8];

    public static void AddHeaders(MqttMessage message, List<RecordHeader> headers)
    {
        headers.Add(new(Qos, Digits[message.Qos]));
        headers.Add(new(ClientId, message.ClientId));
        if (message.Retain)
        {
            headers.Add(new(Retain, True));
        }

        if (message.Token != 0)
        {
            headers.Add(new(Token, Encoding.ASCII.GetBytes($"{message.Token}")));
        }

        if (message.ExpirySeconds is { } seconds)
        {
            headers.Add(new(Expiry, Encoding.ASCII.GetBytes($"{seconds}")));
        }

        for (var reader = new PacketReader(message.Properties.Span); !reader.IsAtEnd;)
        {
            headers.Add((PropertyId)reader.ReadByte() switch
            {
                PropertyId.PayloadFormat => new(PayloadFormat, Digits[reader.ReadByte()]),
                PropertyId.ContentType => new(ContentType, reader.ReadBinary().ToArray()),
                PropertyId.ResponseTopic => new(ResponseTopic, reader.ReadBinary().ToArray()),
                PropertyId.CorrelationData => new(CorrelationData, reader.ReadBinary().ToArray()),
                _ => new(HeaderNameOf(reader.ReadString()), reader.ReadBinary().ToArray()),
            });
        }
    }

    /// <summary>Returns null if the key is not a valid topic name. A header that fits no property becomes a user property.</summary>
    /// <param name="omitted">Is increased by the headers that MQTT cannot carry, because they are not text.</param>
    public static MqttMessage? Decode(SourceRecord record, int maxLevels, ref int omitted)
    {
        if (record.Key is not { } key || !TopicFilters.IsName(key.Span) || key.Span.Count((byte)'/') >= maxLevels)
        {
            return null;
        }

        var (qos, retain, clientId, token, expiry) = ((byte)1, false, default(ReadOnlyMemory<byte>), 0L, default(uint?));
        var properties = default(PropertyList);
        for (var index = 0; index < record.Headers.Count; index++)
        {
            var (name, bytes) = (record.Headers[index].Key, record.Headers[index].Value.GetValueOrDefault());
            var value = bytes.Span;
            switch (name)
            {
                case Qos when value is [>= (byte)'0' and <= (byte)'2' and var digit]:
                    qos = (byte)(digit - '0');
                    break;
                case Retain when ParseFlag(value) is { } flag:
                    retain = flag;
                    break;
                case ClientId:
                    clientId = bytes;
                    break;
                case Token when Utf8Parser.TryParse(value, out long number, out var length) && length == value.Length:
                    token = number;
                    break;
                case Expiry when Utf8Parser.TryParse(value, out uint seconds, out var length) && length == value.Length:
                    expiry = seconds;
                    break;
                default:
                    omitted += properties.TryAdd(name, value) ? 0 : 1;
                    break;
            }
        }

        AddAmqpProperties(record.Headers, ref properties, ref expiry);
        return new(Encoding.UTF8.GetString(key.Span), key, record.Value, qos, retain)
        {
            Properties = properties.Bytes,
            ExpirySeconds = expiry,
            ClientId = clientId,
            Token = token,
            TimestampMs = record.TimestampMs,
            KafkaTopic = record.KafkaTopic,
            Position = record.Position,
        };
    }

    /// <summary>Fills in what MQTT's own headers have left open. AMQP's headers also remain user properties.</summary>
    private static void AddAmqpProperties(IReadOnlyList<RecordHeader> headers, ref PropertyList properties, ref uint? expiry)
    {
        for (var index = 0; index < headers.Count; index++)
        {
            var value = headers[index].Value.GetValueOrDefault().Span;
            switch (headers[index].Key)
            {
                case SharedProperties.AmqpContentType:
                    properties.TryAdd(ContentType, value, isOptional: true);
                    break;
                case SharedProperties.AmqpCorrelationId:
                    properties.TryAdd(CorrelationData, SharedProperties.ToCorrelationData(value), isOptional: true);
                    break;
                case SharedProperties.AmqpReplyTo:
                    var address = TopicAddress.Parse(Encoding.UTF8.GetString(value));
                    properties.TryAdd(ResponseTopic, address is null ? value : Encoding.UTF8.GetBytes(address.Key), isOptional: true);
                    break;
                case SharedProperties.AmqpExpiration when Utf8Parser.TryParse(value, out ulong ms, out var end) && end == value.Length:
                    expiry ??= Math.Max(1, uint.CreateSaturating(Math.Ceiling(ms / 1000.0)));
                    break;
            }
        }
    }

    private static string HeaderNameOf(string property) =>
        property.StartsWith(Prefix, StringComparison.Ordinal) ? Escape + property : property;

    private static bool? ParseFlag(ReadOnlySpan<byte> value) =>
        value is [(byte)'1'] || Ascii.EqualsIgnoreCase(value, "true"u8) ? true
        : value is [(byte)'0'] || Ascii.EqualsIgnoreCase(value, "false"u8) ? false
        : null;

    private struct PropertyList
    {
        private ArrayBufferWriter<byte>? buffer;
        private int present;

        public readonly ReadOnlyMemory<byte> Bytes => buffer?.WrittenMemory ?? default;

        /// <param name="isOptional">Whether to omit a header that would become a user property.</param>
        public bool TryAdd(string header, ReadOnlySpan<byte> value, bool isOptional = false)
        {
            var id = header switch
            {
                PayloadFormat when value is [(byte)'0' or (byte)'1'] => PropertyId.PayloadFormat,
                ContentType when TopicFilters.IsText(value) => PropertyId.ContentType,
                ResponseTopic when TopicFilters.IsName(value) => PropertyId.ResponseTopic,
                CorrelationData when value.Length <= ushort.MaxValue => PropertyId.CorrelationData,
                _ => PropertyId.UserProperty,
            };

            // Only user properties may be repeated.
            id = id != PropertyId.UserProperty && (present & (1 << (int)id)) == 0 ? id : PropertyId.UserProperty;
            var name = id != PropertyId.UserProperty
                ? []
                : Encoding.UTF8.GetBytes(header.StartsWith(Escape + Prefix, StringComparison.Ordinal) ? header[Escape.Length..] : header);
            if (id == PropertyId.UserProperty && (isOptional || !(TopicFilters.IsText(name) && TopicFilters.IsText(value))))
            {
                return false;
            }

            var writer = new PacketBuffer((buffer ??= new(64)).GetSpan(5 + name.Length + value.Length));
            writer.WriteId(id);
            if (id == PropertyId.UserProperty)
            {
                writer.WriteBinary(name);
            }
            else
            {
                present |= 1 << (int)id;
            }

            if (id == PropertyId.PayloadFormat)
            {
                writer.WriteByte(value[0] - '0');
            }
            else
            {
                writer.WriteBinary(value);
            }

            buffer.Advance(writer.Length);
            return true;
        }
    }
}

/// <summary>A record from any producer.</summary>
internal readonly record struct SourceRecord(
    string KafkaTopic, StreamOffset Position, long TimestampMs, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte> Value,
    IReadOnlyList<RecordHeader> Headers);

using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Connect;
using Amqp;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Connectors.Queues.Jms;

/// <summary>Converts AMQP 1.0 messages to the key and value of Confluent's JMS sources.</summary>
internal static class JmsRecords
{
    private const int DefaultPriority = 4;

    private static readonly ConnectSchema OptionalString = ConnectSchema.String.Optional();
    private static readonly ConnectSchema KeySchema = Named("Key", [new("messageID", ConnectSchema.String)]);

    private static readonly ConnectSchema DestinationSchema =
        Named("Destination", [new("destinationType", ConnectSchema.String), new("name", ConnectSchema.String)]).Optional();

    private static readonly ConnectSchema PropertySchema = Named("PropertyValue",
    [
        new("propertyType", ConnectSchema.String),
        new("boolean", ConnectSchema.Boolean.Optional()),
        new("byte", ConnectSchema.Int8.Optional()),
        new("short", ConnectSchema.Int16.Optional()),
        new("integer", ConnectSchema.Int32.Optional()),
        new("long", ConnectSchema.Int64.Optional()),
        new("float", ConnectSchema.Float32.Optional()),
        new("double", ConnectSchema.Float64.Optional()),
        new("string", OptionalString),
        new("bytes", ConnectSchema.Bytes.Optional()),
    ]);

    private static readonly ConnectSchema ValueSchema = Named("Value",
    [
        new("messageID", ConnectSchema.String),
        new("messageType", ConnectSchema.String),
        new("timestamp", ConnectSchema.Int64),
        new("deliveryMode", ConnectSchema.Int32),
        new("correlationID", OptionalString),
        new("replyTo", DestinationSchema),
        new("destination", DestinationSchema),
        new("redelivered", ConnectSchema.Boolean),
        new("type", OptionalString),
        new("expiration", ConnectSchema.Int64),
        new("priority", ConnectSchema.Int32),
        new("properties", ConnectSchema.Map(ConnectSchema.String, PropertySchema)),
        new("bytes", ConnectSchema.Bytes.Optional()),
        new("map", ConnectSchema.Map(ConnectSchema.String, PropertySchema).Optional()),
        new("text", OptionalString),
    ]);

    public static ConnectRecord Create(JmsSourceOptions options, Message message)
    {
        var (header, properties) = (message.Header, message.Properties ?? new());
        var id = ToText(properties.GetMessageId()) ?? "";
        var custom = ToProperties(message.ApplicationProperties?.Map);
        if (properties.GroupId is { } group)
        {
            custom["JMSXGroupID"] = ToProperty(group);
        }

        // In the AMQP JMS mapping, 1 is a topic and 3 a temporary topic.
        var replyType = ToText(message.MessageAnnotations?[new Symbol("x-opt-jms-reply-to")]) is "1" or "3" ? "topic" : "queue";
        var (type, field, body) = ReadBody(message, properties.ContentType?.ToString() ?? "");
        var value = new ConnectStruct(ValueSchema)
        {
            ["messageID"] = id,
            ["messageType"] = type,
            ["timestamp"] = ToMilliseconds(properties.CreationTime),
            ["deliveryMode"] = header?.Durable == true ? 2 : 1,
            ["correlationID"] = ToText(properties.GetCorrelationId()),
            ["replyTo"] = properties.ReplyTo is { } replyTo ? ToDestination(replyTo, replyType) : null,
            ["destination"] = ToDestination(properties.To ?? options.Destination, options.DestinationType),
            ["redelivered"] = header?.DeliveryCount > 0,
            ["type"] = properties.Subject,
            ["expiration"] = ToMilliseconds(properties.AbsoluteExpiryTime),
            ["priority"] = (int?)header?.Priority ?? DefaultPriority,
            ["properties"] = custom,
            [field] = body,
        };
        return new() { Topic = options.Topic, Key = new ConnectStruct(KeySchema, [id]), Value = value };
    }

    private static ConnectSchema Named(string name, ConnectField[] fields) =>
        ConnectSchema.Struct(fields) with { Name = "io.confluent.connect.jms." + name };

    /// <summary>Keeps a body that has no field of its own as AMQP-encoded bytes, so that no message can block the queue.</summary>
    private static (string Type, string Field, object? Body) ReadBody(Message message, string contentType) => BodyOf(message) switch
    {
        null => ("message", "bytes", null),
        string text => ("text", "text", text),
        byte[] bytes when contentType.StartsWith("text/", StringComparison.Ordinal) && Utf8.IsValid(bytes) =>
            ("text", "text", Encoding.UTF8.GetString(bytes)),
        byte[] bytes => (contentType == "application/x-java-serialized-object" ? "object" : "bytes", "bytes", bytes),
        Map map => ("map", "map", ToProperties(map)),
        var other => (other is List ? "stream" : "object", "bytes", Encode(other)),
    };

    private static object? BodyOf(Message message) =>
        message.Body is Data[] sections ? sections.SelectMany(static section => section.Binary).ToArray() : message.Body;

    private static ConnectStruct ToDestination(string address, string defaultType) => new(DestinationSchema, address.Split("://", 2) switch
    {
        ["queue" or "temp-queue", var name] => ["queue", name],
        ["topic" or "temp-topic", var name] => ["topic", name],
        _ => [defaultType, address],
    });

    private static ConnectMap ToProperties(Map? source)
    {
        var map = new ConnectMap();
        foreach (var (name, value) in source ?? [])
        {
            map[ToText(name)] = ToProperty(value);
        }

        return map;
    }

    private static ConnectStruct ToProperty(object? value)
    {
        (string Type, object? Value) typed = value switch
        {
            bool => ("boolean", value),
            sbyte => ("byte", value),
            short => ("short", value),
            int or byte or ushort => ("integer", Convert.ToInt32(value, CultureInfo.InvariantCulture)),
            long or uint => ("long", Convert.ToInt64(value, CultureInfo.InvariantCulture)),
            DateTime time => ("long", ToMilliseconds(time)),
            float => ("float", value),
            double => ("double", value),
            byte[] => ("bytes", value),
            null or string or Symbol or char or Guid or ulong => ("string", ToText(value)),
            _ => ("bytes", Encode(value)),
        };
        return new(PropertySchema) { ["propertyType"] = typed.Type, [typed.Type] = typed.Value };
    }

    private static byte[] Encode(object value)
    {
        var buffer = new ByteBuffer(256, true);
        Amqp.Types.Encoder.WriteObject(buffer, value);
        return buffer.Buffer.AsSpan(buffer.Offset, buffer.Length).ToArray();
    }

    private static long ToMilliseconds(DateTime time) =>
        time == default ? 0 : (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMillisecond;

    private static string? ToText(object? value) => value switch
    {
        null => null,
        byte[] bytes => "ID:" + Convert.ToHexStringLower(bytes),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };
}

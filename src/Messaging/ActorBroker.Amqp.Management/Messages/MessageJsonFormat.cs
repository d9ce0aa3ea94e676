using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Messages;

/// <summary>Converts between messages and RabbitMQ's JSON for them.</summary>
/// <param name="IsBase64">Whether a body is Base64 even if it is valid UTF-8.</param>
/// <param name="MaxBytes">The size at which a body is truncated.</param>
internal sealed record MessageJsonFormat(bool IsBase64, int MaxBytes)
{
    public static MessageJsonFormat Of(string? encoding, long? truncate) => encoding is null or "auto" or "base64"
        ? new(encoding is "base64", (int)(truncate ?? int.MaxValue))
        : throw QueueException.Invalid("'encoding' must be auto or base64");

    public static QueueMessage Read(string exchange, BodyFields body)
    {
        var (payload, fields) = (body.Text("payload") ?? throw BodyFields.Missing("payload"), body.Object("properties"));
        var properties = fields is null ? MessageProperties.None : new()
        {
            ContentType = fields.ShortText("content_type"), ContentEncoding = fields.ShortText("content_encoding"),
            Headers = fields["headers"] is null ? null : fields.Table("headers"),
            DeliveryMode = (byte?)fields.Integer("delivery_mode", 0, 2),
            Priority = (byte?)fields.Integer("priority", 0, byte.MaxValue), CorrelationId = fields.ShortText("correlation_id"),
            ReplyTo = fields.ShortText("reply_to"), Expiration = fields.ShortText("expiration"), MessageId = fields.ShortText("message_id"),
            Timestamp = fields.Integer("timestamp", 0, long.MaxValue), Type = fields.ShortText("type"),
            UserId = fields.ShortText("user_id"),
            AppId = fields.ShortText("app_id"), ClusterId = fields.ShortText("cluster_id"),
        };
        if (fields?.Names.Except(FieldsOf(properties).Select(static field => field.Name)).FirstOrDefault() is { } unknown)
        {
            throw QueueException.Invalid($"'{unknown}' is not a message property; put it in 'headers'");
        }

        var bytes = body.Text("payload_encoding") switch
        {
            null or "string" => Encoding.UTF8.GetBytes(payload),
            "base64" => System.Buffers.Text.Base64.IsValid(payload)
                ? Convert.FromBase64String(payload)
                : throw QueueException.Invalid("'payload' is not valid Base64"),
            _ => throw QueueException.Invalid("'payload_encoding' must be string or base64"),
        };
        return new(exchange, body.RequiredName("routing_key"), properties, bytes);
    }

    /// <param name="remaining">The number of ready messages after the last delivery.</param>
    public JsonArray Write(IReadOnlyList<QueueDelivery> deliveries, long remaining) =>
        [.. deliveries.Select((delivery, index) => Write(delivery, remaining + deliveries.Count - index - 1))];

    private static (string Name, JsonNode? Value)[] FieldsOf(MessageProperties properties) =>
    [
        ("content_type", Text(properties.ContentType)), ("content_encoding", Text(properties.ContentEncoding)),
        ("headers", properties.Headers is { } headers ? EntityJson.Of(headers) : null), ("delivery_mode", properties.DeliveryMode),
        ("priority", properties.Priority), ("correlation_id", Text(properties.CorrelationId)), ("reply_to", Text(properties.ReplyTo)),
        ("expiration", Text(properties.Expiration)), ("message_id", Text(properties.MessageId)), ("timestamp", properties.Timestamp),
        ("type", Text(properties.Type)), ("user_id", Text(properties.UserId)), ("app_id", Text(properties.AppId)),
        ("cluster_id", Text(properties.ClusterId)),
    ];

    /// <summary>Returns what a Service Bus entity adds to a message, and the properties that AMQP 0-9-1 does not have.</summary>
    private static JsonObject DetailsOf(BusDelivery bus, int returns, MessageProperties properties) => new(
        from field in new (string Name, JsonNode? Value)[]
        {
            ("sequence_number", bus.Sequence), ("state", bus.State.ToString().ToLowerInvariant()), ("delivery_count", returns),
            ("enqueued_time", Time(bus.EnqueuedMs)), ("scheduled_time", Time(properties.ScheduledMs)),
            ("subject", Text(properties.Subject)), ("to", Text(properties.To)), ("session_id", Text(properties.GroupId)),
            ("reply_to_session_id", Text(properties.ReplyToGroupId)), ("dead_letter_source", Text(properties.DeadLetterSource)),
        }
        where field.Value is not null
        select KeyValuePair.Create(field.Name, (JsonNode?)field.Value));

    private static JsonNode? Time(long? ms) =>
        ms is >= 0 and < 253_402_300_800_000 ? DateTimeOffset.FromUnixTimeMilliseconds(ms.Value).UtcDateTime : null;

    private static JsonNode? Text(string? text) => text is null ? null : EntityJson.Printable(text);

    private JsonNode Write(QueueDelivery delivery, long following)
    {
        var (message, length) = (delivery.Message, Math.Min(delivery.Message.Body.Length, MaxBytes));
        var body = message.Body.Span;
        var isText = !IsBase64 && Utf8.IsValid(body);

        // Text is cut before a character, not inside it.
        while (isText && length < body.Length && (body[length] & 0xC0) == 0x80)
        {
            length--;
        }

        var view = new JsonObject
        {
            ["payload_bytes"] = body.Length, ["redelivered"] = delivery.IsRedelivered, ["exchange"] = Text(message.Exchange),
            ["routing_key"] = Text(message.RoutingKey), ["message_count"] = following,
            ["properties"] = new JsonObject(
                from field in FieldsOf(delivery.Note.Bus is null ? FieldConversions.ToAmqp091(message.Properties) : message.Properties)
                where field.Value is not null
                select KeyValuePair.Create(field.Name, (JsonNode?)field.Value)),
            ["payload"] = isText ? Encoding.UTF8.GetString(body[..length]) : Convert.ToBase64String(body[..length]),
            ["payload_encoding"] = isText ? "string" : "base64",
        };
        if (delivery.Note.Bus is { } bus)
        {
            view["service_bus"] = DetailsOf(bus, delivery.Note.Returns, message.Properties);
        }

        return view;
    }
}

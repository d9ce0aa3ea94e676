using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Connect;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Connectors.Queues.Rabbit;

/// <summary>Converts RabbitMQ messages to records.</summary>
internal static class RabbitRecords
{
    private const string Prefix = "rabbitmq.";

    public static ConnectRecord Create(string topic, BasicDeliverEventArgs message)
    {
        var properties = message.BasicProperties;
        (string Name, object? Value)[] standard =
        [
            ("consumer.tag", message.ConsumerTag),
            ("content.type", properties.ContentType),
            ("content.encoding", properties.ContentEncoding),
            ("delivery.mode", properties.IsDeliveryModePresent() ? (int)properties.DeliveryMode : null),
            ("priority", properties.IsPriorityPresent() ? (int)properties.Priority : null),
            ("correlation.id", properties.CorrelationId),
            ("reply.to", properties.ReplyTo),
            ("expiration", properties.Expiration),
            ("message.id", properties.MessageId),
            ("timestamp", properties.IsTimestampPresent() ? properties.Timestamp : null),
            ("type", properties.Type),
            ("user.id", properties.UserId),
            ("app.id", properties.AppId),
            ("delivery.tag", (long)message.DeliveryTag),
            ("redeliver", message.Redelivered),
            ("exchange", message.Exchange),
            ("routing.key", message.RoutingKey),
        ];
        return new()
        {
            Topic = topic,
            Key = new(ConnectSchema.String.Optional(), properties.MessageId),
            Value = new(ConnectSchema.Bytes, message.Body.ToArray()),
            // The publisher's headers come first, so that they cannot shadow those that the server vouches for.
            Headers =
            [
                .. properties.Headers?.Select(static header => new ConnectHeader(header.Key, ToData(header.Value))) ?? [],
                .. standard.Select(static header => new ConnectHeader(Prefix + header.Name, ToData(header.Value))),
            ],
        };
    }

    private static ConnectData ToData(object? value) => value switch
    {
        null => default(ConnectData),
        // The library returns a table's strings as bytes.
        byte[] text when Utf8.IsValid(text) => Encoding.UTF8.GetString(text),
        byte[] => new(ConnectSchema.Bytes, value),
        BinaryTableValue binary => new(ConnectSchema.Bytes, binary.Bytes),
        bool => new(ConnectSchema.Boolean, value),
        sbyte or byte or short or ushort or int => new(ConnectSchema.Int32, Convert.ToInt32(value, CultureInfo.InvariantCulture)),
        uint or long => new(ConnectSchema.Int64, Convert.ToInt64(value, CultureInfo.InvariantCulture)),
        float => new(ConnectSchema.Float32, value),
        double => new(ConnectSchema.Float64, value),
        AmqpTimestamp time => new(ConnectSchema.Timestamp, new ConnectInstant(long.CreateSaturating((Int128)time.UnixTime * 1000))),
        IDictionary<string, object?> table => new(null, ToMap(table)),
        IList<object?> items => new(null, items.Select(ToSchemaless).ToList()),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture),
    };

    private static object? ToSchemaless(object? value) => ToData(value).Value switch
    {
        ConnectInstant time => time.Milliseconds,
        var other => other,
    };

    private static ConnectMap ToMap(IDictionary<string, object?> table)
    {
        var map = new ConnectMap();
        foreach (var (name, value) in table)
        {
            map[name] = ToSchemaless(value);
        }

        return map;
    }
}

using System.Globalization;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Azure.Administration.Sending;

/// <summary>Sets the system properties of a message by their names in Service Bus's HTTP API.</summary>
internal static class BrokerProperties
{
    private static readonly Dictionary<string, Func<MessageProperties, string, MessageProperties>> Setters =
        new(StringComparer.OrdinalIgnoreCase)
        {
            ["MessageId"] = static (all, text) => all with { MessageId = text },
            ["CorrelationId"] = static (all, text) => all with { CorrelationId = text },
            ["SessionId"] = static (all, text) => all with { GroupId = text },
            ["ReplyToSessionId"] = static (all, text) => all with { ReplyToGroupId = text },
            ["Label"] = static (all, text) => all with { Subject = text },
            ["To"] = static (all, text) => all with { To = text },
            ["ReplyTo"] = static (all, text) => all with { ReplyTo = text },
            ["ContentType"] = static (all, text) => all with { ContentType = text },
            ["TimeToLive"] = static (all, text) =>
                WithTtl(all, double.TryParse(text, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0),
            ["TimeToLiveTimeSpan"] = static (all, text) =>
                WithTtl(all, TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var span) ? span.TotalSeconds : 0),
            ["ScheduledEnqueueTimeUtc"] = static (all, text) =>
                DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
                    ? all with { ScheduledMs = time.ToUnixTimeMilliseconds() }
                    : throw QueueException.Invalid("ScheduledEnqueueTimeUtc must be a time such as Wed, 02 Jan 2030 13:04:05 GMT."),
        };

    public static bool IsPartitionKey(string name) => name.Equals("PartitionKey", StringComparison.OrdinalIgnoreCase);

    public static bool IsSettable(string name) => IsPartitionKey(name) || Setters.ContainsKey(name);

    /// <summary>Sets a property. Azure ignores any other name, so that a received message can be sent again.</summary>
    /// <exception cref="QueueException">The text does not fit the property.</exception>
    public static QueueMessage Set(QueueMessage message, string name, string text) =>
        !IsSettable(name) ? message
        : RawText.Encode(text).Length > MessageDecoder.MaxShortBytes
            ? throw QueueException.Invalid($"{name} can have at most {MessageDecoder.MaxShortBytes} bytes.")
        : IsPartitionKey(name) ? message with { RoutingKey = text }
        : message with { Properties = Setters[name](message.Properties, text) };

    /// <summary>A time that is too long for a message to carry stands for none.</summary>
    private static MessageProperties WithTtl(MessageProperties properties, double seconds)
    {
        var text = Math.Ceiling(seconds * 1000).ToString("F0", CultureInfo.InvariantCulture);
        return seconds > 0
            ? properties with { Expiration = MessageProperties.ParseTtl(text) is null ? null : text }
            : throw QueueException.Invalid("TimeToLive must be a number of seconds above 0.");
    }
}

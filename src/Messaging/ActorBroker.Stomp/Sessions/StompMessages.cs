using System.Collections.Frozen;
using ActorBroker.Queues.Conversions;
using ActorBroker.Queues.Messages;
using ActorBroker.Stomp.Wire;

namespace ActorBroker.Stomp.Sessions;

/// <summary>Converts between STOMP's headers and a message's properties, by <see cref="MessageConversions"/>.</summary>
internal static class StompMessages
{
    /// <summary>The headers that belong to the protocol or to a property, and not to the application.</summary>
    private static readonly FrozenSet<string> Reserved =
        ["destination", "transaction", "content-length", .. MessageConversions.StompHeaders.Select(static header => header.Name)];

    public static MessageProperties PropertiesOf(StompFrame frame)
    {
        if (frame["message-id"] is not null)
        {
            throw new StompException("Invalid header", "'message-id' is not allowed on SEND. Use amqp-message-id.");
        }

        var headers = frame.Headers.Where(static header => !Reserved.Contains(header.Key))
            .Select(static header => new KeyValuePair<string, object?>(header.Key, header.Value)).ToArray();
        var properties = new MessageProperties { Headers = headers is [] ? null : new(headers) };
        foreach (var header in MessageConversions.StompHeaders)
        {
            if (frame[header.Name] is { } text)
            {
                properties = header.Parse(properties, text) ?? throw frame.Invalid(header.Name, header.Expected);
            }
        }

        return properties;
    }

    /// <summary>Adds a message to a MESSAGE frame, whose existing headers take precedence.</summary>
    public static void Fill(StompFrame frame, QueueMessage message, MessageProperties properties)
    {
        frame.Body = message.Body;
        frame["destination"] = StompDestination.Format(message);
        if (properties.ReplyTo is { } queue && StompDestination.PrefixOf(queue) is null)
        {
            properties = properties with { ReplyTo = StompDestination.ReplyQueue + queue };
        }

        foreach (var header in MessageConversions.StompHeaders)
        {
            frame[header.Name] = FieldConversions.ToText(header.Get(properties));
        }

        foreach (var (name, value) in properties.Headers?.Fields ?? [])
        {
            frame[name] = name is "" or "content-length" or "subscription" or "ack" or "user-id" ? null : FieldConversions.ToText(value);
        }
    }
}

using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Rabbit;

/// <summary>Turns a receiver's filters and link properties into the arguments that a consumer has in AMQP 0-9-1.</summary>
internal static class ReceiverArguments
{
    private const string StreamOffset = "rabbitmq:stream-offset-spec";

    /// <exception cref="ConditionException">A filter is not supported.</exception>
    public static FieldTable Of(Source source, Map? properties)
    {
        var arguments = properties.Find("rabbitmq:priority") is { } priority
            ? FieldTable.Of((ConsumerArguments.Priority, MapLookup.AsInteger(priority) ?? (object)$"{priority}"))
            : FieldTable.Empty;
        foreach (var (key, filter) in source.FilterSet ?? [])
        {
            // The descriptor identifies a filter, but older clients send a plain value under its name.
            var described = filter as DescribedValue;
            var name = described?.Descriptor is Symbol symbol ? (string)symbol : MapLookup.AsText(key);
            arguments = name switch
            {
                StreamOffset => arguments.With(ConsumerArguments.StreamOffset, StartOf(described is null ? filter : described.Value)),
                ReceiverSource.SessionFilter => throw new QueueException(
                    QueueError.NotAllowed, "Only a Service Bus entity has sessions. Use a receiver without one."),
                _ => throw ConditionException.Unsupported(
                    $"The filter '{name}' is not supported. A stream accepts only {StreamOffset}. Filter in the receiver instead."),
            };
        }

        return arguments;
    }

    private static object StartOf(object? value) => value is DateTime time
        ? new FieldTimestamp(new DateTimeOffset(time, TimeSpan.Zero).ToUnixTimeSeconds())
        : MapLookup.AsInteger(value) ?? (object?)MapLookup.AsText(value) ?? "";
}

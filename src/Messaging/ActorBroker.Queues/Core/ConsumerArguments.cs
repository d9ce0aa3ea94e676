using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues.Core;

/// <summary>Validates a consumer's arguments, named as in basic.consume. Unknown arguments have no effect, as in RabbitMQ.</summary>
internal static class ConsumerArguments
{
    /// <summary>The argument with a stream consumer's start, and the header with a delivery's offset.</summary>
    public const string StreamOffset = "x-stream-offset";

    public const string Priority = "x-priority";

    /// <summary>Returns the traits of a consumer with some arguments.</summary>
    /// <exception cref="QueueException">An argument is invalid, or asks for something that is not implemented.</exception>
    public static ConsumerTraits TraitsOf(FieldTable arguments, QueueDefinition queue, bool isAutoAck, long nowMs)
    {
        Validate(arguments, queue);
        var priority = int.CreateSaturating(FieldTable.AsInteger(arguments[Priority]) ?? 0);
        return new(isAutoAck, IsExclusive: false, priority) { Start = StartOf(arguments, nowMs) };
    }

    public static long? TimeoutOf(FieldTable arguments) => FieldTable.AsInteger(arguments[QueueArguments.ConsumerTimeout]);

    private static void Validate(FieldTable arguments, QueueDefinition queue)
    {
        foreach (var (name, value) in arguments.Fields)
        {
            var problem = name switch
            {
                Priority when queue.Kind.KeepsConsumedMessages => "every consumer of a stream gets every message",
                Priority when FieldTable.AsInteger(value) is null => $"\"expected integer, got {Equivalence.TypeOf(value)}\"",
                QueueArguments.ConsumerTimeout => QueueArguments.FindProblem(name, value),

                // It concerns mirrored queues, which RabbitMQ 4 has removed. A consumer survives a change of the leader.
                "x-cancel-on-ha-failover" when value is not bool => $"{{unacceptable_type,{Equivalence.TypeOf(value)}}}",
                StreamOffset when !queue.Kind.KeepsConsumedMessages => "the queue is not a stream",
                StreamOffset when StartOf(arguments, 0) is null =>
                    "expected first, last, next, an offset, a timestamp or an age such as 1h",
                "x-stream-filter" or "x-stream-match-unfiltered" => "stream filters are not implemented; filter in the consumer",
                "x-credit" => "consumer credit is not implemented; use basic.qos instead",
                _ => null,
            };
            if (problem is not null)
            {
                throw QueueException.Invalid($"invalid arg '{name}' for {queue.Name.AsQueue}: {problem}");
            }
        }
    }

    /// <summary>Returns where a stream's consumer starts; null if the argument is missing or invalid.</summary>
    private static StreamStart? StartOf(FieldTable arguments, long nowMs) => arguments[StreamOffset] switch
    {
        "first" => new(0),
        "last" => StreamStart.Last,
        "next" => StreamStart.Next,
        FieldTimestamp time => new(0, 1000 * Math.Clamp(time.Seconds, 0, long.MaxValue / 1000)),
        var value when StreamArguments.ParseAge(value) is { } ageMs => new(0, nowMs - ageMs),
        var value => FieldTable.AsInteger(value) is >= 0 and var offset ? new(offset) : null,
    };
}

using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Channels;

/// <summary>Validates the arguments of basic.consume. Unknown arguments have no effect, as in RabbitMQ.</summary>
internal static class ConsumerArguments
{
    private const string Priority = "x-priority";

    /// <exception cref="AmqpException">An argument is invalid, or asks for something that is not implemented.</exception>
    public static void Validate(FieldTable arguments, QueueDefinition queue)
    {
        foreach (var (name, value) in arguments.Fields)
        {
            var problem = name switch
            {
                Priority when FieldTable.AsInteger(value) is null => $"\"expected integer, got {Equivalence.TypeOf(value)}\"",
                QueueArguments.ConsumerTimeout => QueueArguments.FindProblem(name, value),

                // It concerns mirrored queues, which RabbitMQ 4 has removed. A consumer survives a change of the leader.
                "x-cancel-on-ha-failover" when value is not bool => $"{{unacceptable_type,{Equivalence.TypeOf(value)}}}",
                "x-stream-offset" or "x-stream-filter" or "x-stream-match-unfiltered" => "streams are not implemented",
                "x-credit" => "consumer credit is not implemented; use basic.qos instead",
                _ => null,
            };
            if (problem is not null)
            {
                throw AmqpException.Invalid($"invalid arg '{name}' for {queue.Name.AsQueue}: {problem}");
            }
        }
    }

    public static int PriorityOf(FieldTable arguments) => int.CreateSaturating(FieldTable.AsInteger(arguments[Priority]) ?? 0);

    public static long? TimeoutOf(FieldTable arguments) => FieldTable.AsInteger(arguments[QueueArguments.ConsumerTimeout]);
}

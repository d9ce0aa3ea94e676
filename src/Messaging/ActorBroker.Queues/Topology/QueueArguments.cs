using ActorBroker.Queues.Messages;

namespace ActorBroker.Queues.Topology;

/// <summary>Validates the arguments of a queue. Unknown arguments are stored and have no effect, as in RabbitMQ.</summary>
internal static class QueueArguments
{
    public const string Type = "x-queue-type";
    public const string Expires = "x-expires";
    public const string MessageTtl = "x-message-ttl";
    public const string DeadLetterExchange = "x-dead-letter-exchange";
    public const string DeadLetterRoutingKey = "x-dead-letter-routing-key";
    public const string DeadLetterStrategy = "x-dead-letter-strategy";
    public const string MaxLength = "x-max-length";
    public const string MaxLengthBytes = "x-max-length-bytes";
    public const string MaxPriority = "x-max-priority";
    public const string Overflow = "x-overflow";
    public const string SingleActiveConsumer = "x-single-active-consumer";
    public const string DeliveryLimit = "x-delivery-limit";
    public const string ConsumerTimeout = "x-consumer-timeout";

    /// <summary>Ten years.</summary>
    private const long MaxDurationMs = 315_360_000_000;

    /// <summary>The arguments that must match in a repeated declaration.</summary>
    private static readonly string[] Compared =
    [
        Expires, MessageTtl, DeadLetterExchange, DeadLetterRoutingKey, DeadLetterStrategy, MaxLength, MaxLengthBytes, MaxPriority, Overflow,
        SingleActiveConsumer, DeliveryLimit, StreamArguments.MaxAge,
    ];

    /// <exception cref="QueueException">An argument is invalid, or asks for something that is not implemented.</exception>
    public static void Validate(QueueDefinition queue)
    {
        var (name, arguments) = (queue.Name.AsQueue, queue.Arguments);
        foreach (var (key, value) in arguments.Fields)
        {
            if (FindProblem(key, value) is { } problem)
            {
                throw QueueException.Invalid($"invalid arg '{key}' for {name}: {problem}");
            }
        }

        if (arguments[DeadLetterRoutingKey] is not null && arguments[DeadLetterExchange] is null)
        {
            throw QueueException.Invalid($"invalid arg '{DeadLetterRoutingKey}' for {name}: routing_key_but_no_dlx_defined");
        }

        if (Array.Find(queue.Kind.UnsupportedArguments, key => arguments[key] is not null) is { } argument)
        {
            throw QueueException.Invalid($"invalid arg '{argument}' for {name} of queue type rabbit_{queue.Type}_queue");
        }

        if (queue.Kind.MustBeDurable && (queue.IsAutoDelete ? "auto-delete" : queue.Connection is not null ? "exclusive-owner"
            : queue.IsDurable ? null : "non-durable") is { } property)
        {
            throw QueueException.Invalid($"invalid property '{property}' for {name}");
        }
    }

    /// <summary>Returns what is wrong with an argument's value, or null.</summary>
    public static string? FindProblem(string name, object? value) => name switch
    {
        Expires => FieldTable.AsInteger(value) == 0 ? "{value_zero,0}" : CheckInteger(value, 0, MaxDurationMs),
        MessageTtl or ConsumerTimeout => CheckInteger(value, 0, MaxDurationMs),
        MaxLength or MaxLengthBytes => CheckInteger(value, 0, long.MaxValue),
        MaxPriority => CheckInteger(value, 0, byte.MaxValue),
        DeliveryLimit => CheckInteger(value, long.MinValue, long.MaxValue),
        DeadLetterExchange => Exchanges.FindTargetProblem(value),
        DeadLetterRoutingKey => value is not string text ? Unacceptable(value)
            : RawText.Encode(text).Length > MessageDecoder.MaxShortBytes ? "the value is longer than 255 bytes" : null,
        SingleActiveConsumer => value is bool ? null : Unacceptable(value),
        Overflow => value is "drop-head" or "reject-publish" or "reject-publish-dlx" ? null : "invalid_overflow",
        DeadLetterStrategy => value is "at-most-once" or "at-least-once" ? null : "invalid_dlx_strategy",
        Type => value is "classic" or "quorum" or "stream" ? null : $"unsupported queue type '{value}'",
        StreamArguments.MaxAge => StreamArguments.ParseAge(value) is null ? "invalid_max_age" : null,
        StreamArguments.SegmentBytes or StreamArguments.FilterBytes => CheckInteger(value, 0, long.MaxValue),
        "x-message-deduplication" when value is not false => "message deduplication is not implemented",
        _ => null,
    };

    /// <exception cref="QueueException">A declaration differs from the existing queue.</exception>
    public static void CheckEquivalent(QueueDefinition current, QueueDefinition received)
    {
        var name = current.Name.AsQueue;
        if (current.Connection != received.Connection)
        {
            throw Locked(current);
        }

        Equivalence.Check(name, "durable", received.IsDurable, current.IsDurable);
        Equivalence.Check(name, "auto_delete", received.IsAutoDelete, current.IsAutoDelete);
        if (current.Type != received.Type)
        {
            Equivalence.CheckArgument(name, Type, received.Arguments, current.Arguments.With(Type, current.Type));
        }

        Array.ForEach(Compared, argument => Equivalence.CheckArgument(name, argument, received.Arguments, current.Arguments));
    }

    public static QueueException Locked(QueueDefinition queue) => new(
        QueueError.ResourceLocked,
        $"cannot obtain exclusive access to locked {queue.Name.AsQueue}. It could be originally declared on another connection or the "
        + "exclusive property value does not match that of the original declaration.");

    private static string? CheckInteger(object? value, long min, long max) => FieldTable.AsInteger(value) switch
    {
        null => $"\"expected integer, got {Equivalence.TypeOf(value)}\"",
        var number when number < min => $"{{value_negative,{number}}}",
        var number when number > max => $"{{{(max == byte.MaxValue ? "max_value_exceeded" : "value_too_large")},{number}}}",
        _ => null,
    };

    private static string Unacceptable(object? value) => $"{{unacceptable_type,{Equivalence.TypeOf(value)}}}";
}

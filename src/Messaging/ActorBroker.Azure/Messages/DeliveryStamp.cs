using Amqp.Types;

namespace ActorBroker.Azure.Messages;

/// <summary>What the server adds to a message when it delivers it. A null value adds nothing.</summary>
internal readonly record struct DeliveryStamp
{
    /// <summary>Gets whether the receiver expects RabbitMQ's form of a message, instead of Azure's.</summary>
    public bool FollowsRabbitMq { get; init; }

    /// <summary>Gets whether the receiver is one of Azure's .NET SDKs, which fail on a value that has no simple .NET type.</summary>
    public bool NeedsDotNetTypes { get; init; }

    /// <summary>Gets the number of earlier deliveries that have failed.</summary>
    public int DeliveryCount { get; init; }

    /// <summary>Gets whether a receiver may have had the message before.</summary>
    public bool IsRedelivered { get; init; }

    /// <summary>Gets the annotation x-opt-sequence-number.</summary>
    public long? Sequence { get; init; }

    /// <summary>Gets the annotation x-opt-enqueued-time, in milliseconds since 1970.</summary>
    public long? EnqueuedMs { get; init; }

    /// <summary>Gets the annotation x-opt-offset, which is written as a string.</summary>
    public long? Offset { get; init; }

    /// <summary>Gets the annotation x-opt-locked-until, in milliseconds since 1970.</summary>
    public long? LockedUntilMs { get; init; }

    /// <summary>Gets the annotation x-opt-message-state: 0 for active, 1 for deferred and 2 for scheduled.</summary>
    public int? State { get; init; }

    /// <summary>Gets the time to live from <see cref="EnqueuedMs"/>, which replaces that of the message.</summary>
    public long? TtlMs { get; init; }

    /// <summary>Gets the routing key of a message that has no partition key, apart from the empty one.</summary>
    public string? DefaultKey { get; init; }

    /// <summary>Gets the entity whose id, with <see cref="Sequence"/>, makes up the id of a message that has none.</summary>
    public Guid? Entity { get; init; }

    /// <summary>Gets delivery annotations, whose keys are symbols.</summary>
    public Map? DeliveryAnnotations { get; init; }
}

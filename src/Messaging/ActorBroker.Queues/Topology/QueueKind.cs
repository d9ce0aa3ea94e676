using static ActorBroker.Queues.Topology.QueueArguments;

namespace ActorBroker.Queues.Topology;

/// <summary>Everything that differs between the kinds of queue. Other code asks for a trait instead of inspecting a definition.</summary>
internal sealed class QueueKind
{
    private static readonly string[] ClassicKeys =
        ["queue-mode", "queue-master-locator", "ha-mode", "ha-params", "ha-sync-mode", "ha-promote-on-failure", "ha-promote-on-shutdown"];

    private static readonly string[] QuorumKeys =
        ["delivery-limit", "dead-letter-strategy", "max-in-memory-length", "max-in-memory-bytes", "target-group-size"];

    private static readonly string[] StreamKeys = ["max-age", "stream-max-segment-size-bytes", "initial-cluster-size"];

    private QueueKind()
    {
    }

    public static QueueKind Classic { get; } = new()
    {
        PolicyTarget = "classic_queues",
        UnsupportedArguments = [DeliveryLimit, DeadLetterStrategy, .. StreamArguments.Exclusive],
        UnsupportedPolicyKeys = [.. QuorumKeys, .. StreamKeys],
    };

    public static QueueKind Quorum { get; } = new()
    {
        Type = "quorum",
        PolicyTarget = "quorum_queues",
        UnsupportedArguments = [MaxPriority, .. StreamArguments.Exclusive],
        UnsupportedPolicyKeys = [.. ClassicKeys, .. StreamKeys],
        OverriddenArguments = [Overflow],
        MustBeDurable = true,
        SupportsGlobalPrefetch = false,
        DefaultPrefetch = 2000,
        CountsDeliveries = true,
        KeepsAnnotations = true,
    };

    public static QueueKind Stream { get; } = new()
    {
        Type = "stream",
        PolicyTarget = "streams",
        UnsupportedArguments = StreamArguments.Unsupported,
        UnsupportedPolicyKeys =
        [
            .. ClassicKeys, .. QuorumKeys, "expires", "message-ttl", "dead-letter-exchange", "dead-letter-routing-key", "max-length",
            "overflow",
        ],
        OverriddenArguments = [MaxLengthBytes, StreamArguments.MaxAge],
        MustBeDurable = true,
        SupportsGlobalPrefetch = false,
        KeepsConsumedMessages = true,
    };

    /// <summary>Gets the kind of Service Bus's queues, topics and subscriptions.</summary>
    public static QueueKind Entity { get; } = new() { HasBusOperations = true };

    /// <summary>Gets the kind of the queues that hold delayed messages.</summary>
    public static QueueKind Delay { get; } = new() { IsInternal = true };

    /// <summary>Gets the kind of the queues that hold the messages of a <see cref="StoppedRoute"/>.</summary>
    public static QueueKind Held { get; } = new() { IsInternal = true };

    /// <summary>Gets the type that RabbitMQ's clients and tools see.</summary>
    public string Type { get; private init; } = "classic";

    /// <summary>Gets the <c>apply-to</c> value that selects only this kind; null if no policy applies to it.</summary>
    public string? PolicyTarget { get; private init; }

    public string[] UnsupportedArguments { get; private init; } = [];

    /// <summary>Gets the keys that keep a whole policy from applying.</summary>
    public string[] UnsupportedPolicyKeys { get; private init; } = [];

    /// <summary>Gets the arguments over which a policy takes precedence.</summary>
    public string[] OverriddenArguments { get; private init; } = [];

    public bool MustBeDurable { get; private init; }

    public bool SupportsGlobalPrefetch { get; private init; } = true;

    /// <summary>Gets what a prefetch of 0 means; 0 for no limit.</summary>
    public int DefaultPrefetch { get; private init; }

    /// <summary>Gets whether deliveries have <c>x-delivery-count</c> and a limit.</summary>
    public bool CountsDeliveries { get; private init; }

    /// <summary>Gets whether a message keeps the annotations with which an AMQP 1.0 receiver has returned or rejected it.</summary>
    public bool KeepsAnnotations { get; private init; }

    /// <summary>Gets whether consumers read by offset, without removing or requeuing messages.</summary>
    public bool KeepsConsumedMessages { get; private init; }

    /// <summary>Gets whether it has locks, sessions, transactions and subqueues, which its definition's <c>Bus</c> configures.</summary>
    public bool HasBusOperations { get; private init; }

    /// <summary>Gets whether the service declares it on demand, and hides it from clients.</summary>
    public bool IsInternal { get; private init; }

    public static QueueKind Of(QueueDefinition queue) => queue switch
    {
        { Bus: not null } => Entity,
        { Name.VirtualHost: VirtualHostDefinition.Hidden } => queue.Arguments.Count == 0 ? Delay : Held,
        _ => queue.Arguments[QueueArguments.Type] switch
        {
            "quorum" => Quorum,
            "stream" => Stream,
            _ => Classic,
        },
    };
}

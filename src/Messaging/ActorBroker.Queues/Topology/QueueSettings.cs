using ActorBroker.Queues.Messages;
using static ActorBroker.Queues.Topology.QueueArguments;

namespace ActorBroker.Queues.Topology;

internal enum OverflowMode
{
    DropHead,
    RejectPublish,
    RejectAndDeadLetter,
}

/// <summary>The behaviour of a queue, from its arguments and its policy. A null limit means none.</summary>
internal sealed record QueueSettings
{
    private const int QuorumDeliveryLimit = 20;

    /// <summary>Gets whether returned messages go first, in the order of their return, and priorities have two weighted levels.</summary>
    public bool IsQuorum { get; init; }

    public byte MaxPriority { get; init; }

    public bool HasSingleActiveConsumer { get; init; }

    public long? MessageTtlMs { get; init; }

    /// <summary>Gets the message TTLs that policies have replaced, oldest first.</summary>
    public EarlierTtl[] EarlierTtls { get; init; } = [];

    /// <summary>Gets the time after which an unused queue is deleted.</summary>
    public long? ExpiresMs { get; init; }

    public long? MaxLength { get; init; }

    public long? MaxLengthBytes { get; init; }

    public OverflowMode Overflow { get; init; }

    /// <summary>Gets how often a message may be returned.</summary>
    public long? DeliveryLimit { get; init; }

    /// <summary>Gets whether an argument or a policy has set <see cref="DeliveryLimit"/>.</summary>
    public bool HasExplicitDeliveryLimit { get; init; }

    public string? DeadLetterExchange { get; init; }

    public string? DeadLetterRoutingKey { get; init; }

    /// <summary>Gets the policy that has chosen the dead-letter exchange; null if the queue's argument has.</summary>
    public PolicyDefinition? DeadLetterPolicy { get; init; }

    /// <summary>Gets whether a dead letter stays in the queue while it is unroutable or rejected, instead of being dropped.</summary>
    public bool RetainsDeadLetters { get; init; }

    public long? ConsumerTimeoutMs { get; init; }

    public static QueueSettings Of(QueueDefinition queue, PolicyDefinition? policy)
    {
        var arguments = queue.Arguments;
        var isQuorum = queue.Kind == QueueKind.Quorum;
        var limits = Integers(QueueArguments.DeliveryLimit).ToList();
        return new()
        {
            IsQuorum = isQuorum,
            MaxPriority = (byte)(FieldTable.AsInteger(arguments[QueueArguments.MaxPriority]) ?? 0),
            HasSingleActiveConsumer = arguments[SingleActiveConsumer] is true,
            MessageTtlMs = Integers(MessageTtl).Min(),
            EarlierTtls = queue.EarlierTtls ?? [],
            ExpiresMs = Integers(Expires).Min(),
            MaxLength = Integers(QueueArguments.MaxLength).Min(),
            MaxLengthBytes = Integers(QueueArguments.MaxLengthBytes).Min(),
            Overflow = Text(QueueArguments.Overflow) switch
            {
                "reject-publish" => OverflowMode.RejectPublish,
                "reject-publish-dlx" => OverflowMode.RejectAndDeadLetter,
                _ => OverflowMode.DropHead,
            },
            DeliveryLimit = !isQuorum ? null : limits is [] ? QuorumDeliveryLimit : limits.Where(static limit => limit >= 0).Min(),
            HasExplicitDeliveryLimit = isQuorum && limits.Exists(static limit => limit >= 0),
            DeadLetterExchange = Text(QueueArguments.DeadLetterExchange),
            DeadLetterRoutingKey = Text(QueueArguments.DeadLetterRoutingKey),
            DeadLetterPolicy = Equals(Text(QueueArguments.DeadLetterExchange), arguments[QueueArguments.DeadLetterExchange])
                ? null : policy,
            RetainsDeadLetters = isQuorum && Text(DeadLetterStrategy) == "at-least-once",
            ConsumerTimeoutMs = Integers(ConsumerTimeout).Min(),
        };

        string? Text(string name) => Policies.ValuesOf(name, queue, policy).OfType<string>().FirstOrDefault();

        IEnumerable<long?> Integers(string name) =>
            Policies.ValuesOf(name, queue, policy).Select(FieldTable.AsInteger).Where(static number => number is not null);
    }

    /// <summary>Returns the queue's TTL for a message that arrived at a time.</summary>
    public long? MessageTtlAt(long enqueuedMs)
    {
        foreach (var (untilMs, ttlMs) in EarlierTtls)
        {
            if (enqueuedMs <= untilMs)
            {
                return ttlMs;
            }
        }

        return MessageTtlMs;
    }
}

using System.Collections.Immutable;

namespace ActorBroker.Metadata;

/// <summary>A kind of quota, with Kafka's name.</summary>
/// <param name="IsWhole">Only whole numbers are legal.</param>
/// <param name="Most">The largest legal limit.</param>
public sealed record QuotaKey(string Name, bool IsWhole, double Most)
{
    /// <summary>Bytes a second of produce requests, by each broker.</summary>
    public static QuotaKey ProducerByteRate { get; } = new("producer_byte_rate", IsWhole: true, long.MaxValue);

    /// <summary>Bytes a second of answers to fetches, by each broker.</summary>
    public static QuotaKey ConsumerByteRate { get; } = new("consumer_byte_rate", IsWhole: true, long.MaxValue);

    /// <summary>Percent of one thread's time, by each broker.</summary>
    public static QuotaKey RequestPercentage { get; } = new("request_percentage", IsWhole: false, double.MaxValue);

    /// <summary>Partitions created and deleted a second (KIP-599).</summary>
    public static QuotaKey ControllerMutationRate { get; } = new("controller_mutation_rate", IsWhole: false, double.MaxValue);

    /// <summary>New connections a second from one address, by each broker (KIP-612).</summary>
    public static QuotaKey ConnectionCreationRate { get; } = new("connection_creation_rate", IsWhole: true, int.MaxValue);

    /// <summary>Gets the limit of a user's connections to all ports of one node.</summary>
    internal static QuotaKey MaxConnections { get; } = new("max_connections", IsWhole: true, int.MaxValue);

    /// <summary>Gets the limit of the queues, streams and Service Bus entities that a user has created in the cluster.</summary>
    internal static QuotaKey MaxQueues { get; } = new("max_queues", IsWhole: true, int.MaxValue);

    /// <summary>Gets the limit of the partitions of the topics and durable queues that a user has created in the cluster.</summary>
    internal static QuotaKey MaxPartitions { get; } = new("max_partitions", IsWhole: true, int.MaxValue);

    /// <summary>Gets the limit of a user's share of one node's memory budget.</summary>
    internal static QuotaKey MaxMemoryBytes { get; } = new("max_memory_bytes", IsWhole: true, long.MaxValue);

    /// <summary>Gets the limit of the size of a user's topics and durable queues on one node.</summary>
    internal static QuotaKey MaxStoredBytes { get; } = new("max_stored_bytes", IsWhole: true, long.MaxValue);

    /// <summary>Gets the keys that Kafka does not have. They are set only for users, because a client chooses its own id.</summary>
    internal static ImmutableArray<QuotaKey> Limits { get; } = [MaxConnections, MaxQueues, MaxPartitions, MaxMemoryBytes, MaxStoredBytes];

    /// <summary>What users and client ids can have.</summary>
    public static ImmutableArray<QuotaKey> OfClients { get; } = [ProducerByteRate, ConsumerByteRate, RequestPercentage, ControllerMutationRate];

    /// <summary>What IP addresses can have.</summary>
    public static ImmutableArray<QuotaKey> OfAddresses { get; } = [ConnectionCreationRate];

    /// <summary>Null when a quota may have this limit, else what is wrong with it.</summary>
    public string? ProblemOf(double limit) =>
        !double.IsFinite(limit) || limit <= 0 ? $"Quota {Name} must be greater than 0"
        : limit > Most ? $"Proposed value for {Name} is too large: at most {Most}."
        : IsWhole && limit % 1 != 0 ? $"{Name} cannot be a fractional value."
        : null;
}

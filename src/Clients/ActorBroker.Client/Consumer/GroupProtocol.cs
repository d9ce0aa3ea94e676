namespace ActorBroker.Client;

/// <summary>The rebalance protocol of a consumer group (<c>group.protocol</c>).</summary>
public enum GroupProtocol
{
    /// <summary>The group leader assigns the partitions, and all members synchronize for each rebalance.</summary>
    Classic,

    /// <summary>
    /// The coordinator assigns the partitions, and members keep consuming the partitions that they retain (KIP-848).
    /// </summary>
    Consumer,
}

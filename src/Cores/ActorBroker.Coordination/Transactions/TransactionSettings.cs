using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>What all transactional ids of a node have in common.</summary>
/// <param name="NewProducerId">A producer id that nobody has; null while the controller has not given this node any.</param>
/// <param name="Version">The level of <c>transaction.version</c> that the cluster is at.</param>
public sealed record TransactionSettings(Func<ProducerId?> NewProducerId, Func<TransactionVersion> Version)
{
    /// <summary><c>transaction.max.timeout.ms</c>.</summary>
    public int MaxTimeoutMs { get; init; } = 900_000;

    /// <summary>How long an id is kept that is not used (<c>transactional.id.expiration.ms</c>).</summary>
    public long ExpirationMs { get; init; } = 604_800_000;

    /// <summary>The pause before a record is written again that only the coordinator itself waits for.</summary>
    public long RetryMs { get; init; } = 100;

    /// <summary>How long partitions wait to be added while the last transaction is ending; then the producer is told to come again.</summary>
    public long AdditionWaitMs { get; init; } = 100;
}

using ActorBroker.Model;

namespace ActorBroker.Coordination.Transactions;

/// <summary>A transactional id as lists show it.</summary>
/// <param name="StartMs">When its transaction began, ms since 1970; -1 when none is open.</param>
public sealed record TransactionOverview(string TransactionalId, ProducerId ProducerId, TransactionState State, long StartMs) : CoordinatorOverview
{
    internal override CoordinatorOverview ToCategory() => new TransactionOverview("", ProducerId.None, State, -1);
}

/// <summary>Have the leaders of these partitions write that the transaction ended, until each has done it; answer with <see cref="MarkerEvent"/>s.</summary>
/// <param name="Producer">With the epoch that the partitions know from then on.</param>
public sealed record WriteMarkers(string TransactionalId, ProducerIdentity Producer, bool IsCommit, IReadOnlyCollection<TopicPartition> Partitions, TransactionVersion Version) : CoordinatorTask
{
    /// <summary>
    /// Gets when the transaction started, in milliseconds since 1970. A topic that was deleted since then needs a marker too.
    /// </summary>
    internal long StartMs { get; init; }
}

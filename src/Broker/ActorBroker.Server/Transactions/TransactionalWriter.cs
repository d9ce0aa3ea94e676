using ActorBroker.Coordination;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Server.Transactions;

/// <summary>What the version of a producer's requests leaves to the leaders of partitions (KIP-890).</summary>
public enum TransactionSupport
{
    /// <summary>The producer adds partitions to its transaction by itself; leaders look whether it did.</summary>
    Verifies,

    /// <summary>The same, and the producer can be told that it has to abort.</summary>
    KnowsAbortable,

    /// <summary>Leaders add partitions, and each transaction has an epoch of its own.</summary>
    AddsPartitions,
}

/// <summary>A producer that writes records of a transaction.</summary>
public sealed record TransactionalWriter(string TransactionalId, ProducerIdentity Producer, TransactionSupport Support)
{
    /// <summary>Whether all its transactions have reached the partitions already.</summary>
    public bool IsKnownTo(IEnumerable<Partition> partitions) => partitions.All(partition => partition.HasTransaction(Producer.Id, Producer.Epoch));
}

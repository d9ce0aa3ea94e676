using ActorBroker.Coordination;
using ActorBroker.Model;

namespace ActorBroker.Coordinators;

/// <summary>What a partition's leader wants to know before it takes records of a transaction that is new to the partition.</summary>
/// <param name="Producer">As its records name it.</param>
/// <param name="Partitions">Those that it writes to.</param>
/// <param name="IsVerifyOnly">Whether the producer adds partitions itself, so that the transaction must have them already.</param>
public sealed record TransactionPartitions(string TransactionalId, ProducerIdentity Producer, IReadOnlyList<TopicPartition> Partitions, bool IsVerifyOnly);

/// <summary>The way from partitions' leaders to the coordinators of transactional ids, wherever these are.</summary>
public interface ITransactionPartitions
{
    /// <summary>Has partitions added to a transaction, or looks whether they are in it.</summary>
    /// <param name="complete">
    /// Called exactly once, on any thread, with one verdict for each partition in their order; must be short and must not throw. <see cref="CoordinatorError.InvalidTransactionState"/>: the
    /// transaction does not have the partition. <see cref="CoordinatorError.CoordinatorNotAvailable"/>: no coordinator is known, or it did not answer in time.
    /// </param>
    void Ask(TransactionPartitions request, Action<IReadOnlyList<CoordinatorError>> complete);
}

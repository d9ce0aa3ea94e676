using ActorBroker.Model;

namespace ActorBroker.Replicas.Partitions;

public sealed partial class Partition
{
    /// <summary>Whether the producer has a transaction open here in this epoch.</summary>
    public bool HasTransaction(ProducerId producer, ProducerEpoch epoch) => Log?.HasTransaction(producer, epoch) == true;

    /// <summary>Says that a producer is about to write its first records of a transaction (KIP-890). They are refused until the transaction is admitted.</summary>
    /// <param name="sequence">Of its first batch; -1 when a coordinator writes for it.</param>
    /// <param name="raisesEpochs">Whether each of the producer's transactions has an epoch of its own.</param>
    public Task<TransactionAnnounced> AnnounceTransactionAsync(ProducerId producer, ProducerEpoch epoch, int sequence, bool raisesEpochs) =>
        Ask(new AnnounceTransaction(new(producer, epoch, sequence, raisesEpochs)));

    /// <summary>
    /// The coordinator knows that the announced transaction reaches the partition, and will end it there: appends that follow may open it. Worthless when a transaction of the producer has ended since the announcement.
    /// </summary>
    /// <param name="number">The announcement's.</param>
    public void AdmitTransaction(ProducerId producer, ProducerEpoch epoch, long number) => Inbox.TryAdd(new ReplicaActor.AdmitTransaction(producer, epoch, number));

    /// <summary>All producers that the replica here remembers, whoever leads the partition.</summary>
    public Task<DescribedProducers> DescribeProducersAsync() => Ask(new DescribeProducers());
}

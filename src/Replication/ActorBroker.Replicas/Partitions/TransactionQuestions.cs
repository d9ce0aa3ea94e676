using ActorBroker.Model;
using ActorBroker.Storage.Contracts;

namespace ActorBroker.Replicas.Partitions;

/// <summary>What a partition's leader says to a transaction that is about to reach it.</summary>
/// <param name="Error">Why its records would be refused in any case.</param>
/// <param name="Number">What it is to be admitted under; 0 when it is open already.</param>
public readonly record struct TransactionAnnounced(ReplicaError Error, long Number = 0);

/// <summary>A producer as a replica remembers it.</summary>
/// <param name="LastSequence">Of its last batch in this epoch; -1 when there is none.</param>
/// <param name="LastTimestampMs">Of its last batch or marker, milliseconds since 1970.</param>
/// <param name="CoordinatorEpoch">Of the coordinator that ended its last transaction; -1 when none has.</param>
/// <param name="TransactionFirstOffset">Where its open transaction begins; unknown when it has none.</param>
public readonly record struct DescribedProducer(
    ProducerId Id, ProducerEpoch Epoch, int LastSequence, long LastTimestampMs, int CoordinatorEpoch, Offset TransactionFirstOffset);

public readonly record struct DescribedProducers(ReplicaError Error, IReadOnlyList<DescribedProducer> Producers);

internal sealed class AnnounceTransaction(NewTransaction transaction) : ReplicaQuestion<TransactionAnnounced>
{
    public NewTransaction Transaction => transaction;

    public override void Refuse(ReplicaError error, string? reason) => Reply(new TransactionAnnounced(error));
}

internal sealed class DescribeProducers : ReplicaQuestion<DescribedProducers>
{
    public override void Refuse(ReplicaError error, string? reason) => Reply(new DescribedProducers(error, []));
}

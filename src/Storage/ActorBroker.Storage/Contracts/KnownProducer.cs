using ActorBroker.Model;

namespace ActorBroker.Storage.Contracts;

/// <summary>What a log knows of a producer.</summary>
/// <param name="LastSequence">Of its last batch in this epoch; -1 when there is none.</param>
/// <param name="LastTimestampMs">Of its last batch or marker, milliseconds since 1970.</param>
/// <param name="CoordinatorEpoch">Of the coordinator that ended its last transaction; -1 when none has.</param>
/// <param name="TransactionFirstOffset">Where its open transaction begins; unknown when it has none.</param>
public readonly record struct KnownProducer(
    ProducerId Id, ProducerEpoch Epoch, int LastSequence, long LastTimestampMs, int CoordinatorEpoch, Offset TransactionFirstOffset);

/// <summary>A transaction that has records in a log, and no end.</summary>
public readonly record struct OpenTransaction(ProducerId Producer, ProducerEpoch Epoch, Offset FirstOffset);

/// <summary>A producer that is about to write its first records of a transaction into a log.</summary>
/// <param name="Sequence">Of its first batch; -1 when a coordinator writes for it, whose batches have none to check.</param>
/// <param name="RaisesEpochs">Whether each of its transactions has an epoch of its own (KIP-890): then a log that does not know it expects sequence 0.</param>
public readonly record struct NewTransaction(ProducerId Producer, ProducerEpoch Epoch, int Sequence, bool RaisesEpochs);

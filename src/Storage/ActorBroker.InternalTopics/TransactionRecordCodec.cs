using ActorBroker.Coordination.Transactions;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.TransactionRecords;

namespace ActorBroker.InternalTopics;

/// <summary>The records of <c>__transaction_state</c>. There is one type of key, 0.</summary>
/// <param name="version">The level of <c>transaction.version</c> that the cluster is at: brokers of level 0 read no tagged fields.</param>
public sealed class TransactionRecordCodec(Func<TransactionVersion> version) : CoordinatorCodec<TransactionRecord>
{
    private const short TransactionType = 0;

    public override string IdOf(TransactionRecord record) => record.TransactionalId;

    public override TransactionRecord? Decode(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte>? value)
    {
        var reader = new ProtocolReader(key);
        if (reader.ReadInt16() != TransactionType)
        {
            return null;
        }

        var id = new TransactionLogKey();
        id.Read(ref reader, KeyVersion);
        return new TransactionRecord(id.TransactionalId, value is { } bytes ? Decode(bytes) : null);
    }

    protected override byte[] EncodeKey(TransactionRecord record, ProtocolWriter writer) => Encode(writer, new TransactionLogKey { TransactionalId = record.TransactionalId });

    protected override byte[]? EncodeValue(TransactionRecord record, ProtocolWriter writer)
    {
        if (record.Snapshot is not { } snapshot)
        {
            return null;
        }

        var value = new TransactionLogValue
        {
            ProducerId = snapshot.ProducerId.Value,
            ProducerEpoch = snapshot.Epoch.Value,
            TransactionTimeoutMs = snapshot.TimeoutMs,
            TransactionStatus = (sbyte)snapshot.State,
            TransactionPartitions = snapshot.State == TransactionState.Empty ? null :
            [
                .. snapshot.Partitions.GroupBy(static partition => partition.Topic).OrderBy(static topic => topic.Key, StringComparer.Ordinal)
                    .Select(static topic => new TransactionLogValue.PartitionsSchema { Topic = topic.Key, PartitionIds = [.. topic.Select(static partition => partition.Partition).Order()] }),
            ],
            TransactionLastUpdateTimestampMs = snapshot.LastUpdateMs,
            TransactionStartTimestampMs = snapshot.StartMs,
        };
        if (!version().HasTaggedValues)
        {
            return Encode(writer, 0, value);
        }

        value.PreviousProducerId = snapshot.PreviousProducerId.Value;
        value.NextProducerId = snapshot.NextProducerId.Value;
        value.ClientTransactionVersion = snapshot.ClientVersion.Level;
        return Encode(writer, 1, value);
    }

    private static TransactionSnapshot Decode(ReadOnlyMemory<byte> value)
    {
        var stored = Decode<TransactionLogValue>(value);
        if (!Enum.IsDefined((TransactionState)stored.TransactionStatus))
        {
            throw new ProtocolException($"{stored.TransactionStatus} is not a valid transaction state");
        }

        return new TransactionSnapshot
        {
            ProducerId = new ProducerId(stored.ProducerId),
            PreviousProducerId = new ProducerId(stored.PreviousProducerId),
            NextProducerId = new ProducerId(stored.NextProducerId),
            Epoch = new ProducerEpoch(stored.ProducerEpoch),
            TimeoutMs = stored.TransactionTimeoutMs,
            State = (TransactionState)stored.TransactionStatus,
            Partitions = [.. (stored.TransactionPartitions ?? []).SelectMany(static topic => topic.PartitionIds.Select(partition => new TopicPartition(topic.Topic, partition)))],
            LastUpdateMs = stored.TransactionLastUpdateTimestampMs,
            StartMs = stored.TransactionStartTimestampMs,
            ClientVersion = new TransactionVersion(stored.ClientTransactionVersion),
        };
    }
}

using System.Buffers.Binary;
using ActorBroker.Coordination;
using ActorBroker.Model;
using ActorBroker.Protocol.Messages;
using ActorBroker.Records;

namespace ActorBroker.Server.Producing;

/// <summary>Finds out whether a produce request has records of a transaction, by the header of each partition's batch.</summary>
internal static class TransactionalBatches
{
    public static bool AreIn(ProduceRequest request)
    {
        foreach (var topic in request.TopicData)
        {
            foreach (var data in topic.PartitionData)
            {
                if (IsTransactional(data))
                {
                    return true;
                }
            }
        }

        return false;
    }

    /// <summary>The producers of the batches that are part of transactions.</summary>
    public static HashSet<ProducerIdentity> ProducersIn(ProduceRequest request) =>
        [.. request.TopicData.SelectMany(topic => topic.PartitionData).Where(IsTransactional).Select(ProducerOf)];

    private static bool IsTransactional(ProduceRequest.PartitionProduceData data) =>
        data.Records is { } records && records.TryGetMemory(out var memory) && memory.Length >= RecordBatch.HeaderSize
        && memory.Span is var header && header[RecordBatch.MagicAt] == RecordBatch.CurrentMagic
        && (BinaryPrimitives.ReadInt16BigEndian(header[RecordBatch.AttributesAt..]) & RecordBatch.TransactionalBit) != 0;

    private static ProducerIdentity ProducerOf(ProduceRequest.PartitionProduceData data)
    {
        _ = data.Records!.TryGetMemory(out var memory);
        return new ProducerIdentity(
            new ProducerId(BinaryPrimitives.ReadInt64BigEndian(memory.Span[RecordBatch.ProducerIdAt..])),
            new ProducerEpoch(BinaryPrimitives.ReadInt16BigEndian(memory.Span[RecordBatch.ProducerEpochAt..])));
    }
}

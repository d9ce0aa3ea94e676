using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>A transaction that is open in a partition.</summary>
internal sealed record PartitionTransaction(TopicPartition Partition, ActiveProducer Producer);

/// <summary>
/// Finds transactions that are open in partitions while no coordinator will end them there: none has a transaction of that producer, or the one that it has lacks the partition (KIP-664).
/// </summary>
/// <param name="maxTimeout">A producer that wrote later than this may still have its transaction ended, and is left alone.</param>
internal sealed class HangingTransactionSearch(KafkaAdmin admin, TimeSpan maxTimeout, TimeProvider time)
{
    public async Task<List<PartitionTransaction>> RunAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        var latest = (time.GetUtcNow() - maxTimeout).ToUnixTimeMilliseconds();
        var open = new List<PartitionTransaction>();
        foreach (var one in await admin.Transactions.DescribeProducersAsync(partitions, cancellation: cancellation))
        {
            // A topic that was deleted meanwhile has no transactions.
            if (one.Error is not (ErrorCode.None or ErrorCode.UnknownTopicOrPartition))
            {
                throw new KafkaException(one.Error, $"{one.Partition}");
            }

            open.AddRange(one.Producers.Where(producer => producer.TransactionStartOffset >= 0 && producer.LastTimestampMs <= latest).Select(producer => new PartitionTransaction(one.Partition, producer)));
        }

        var coordinated = open.Count == 0 ? [] : await CoordinatedAsync([.. open.Select(one => one.Producer.ProducerId).Distinct()], cancellation);
        return [.. open.Where(one => !coordinated.Contains((one.Producer.ProducerId, one.Partition))).OrderBy(one => one.Partition.Topic, StringComparer.Ordinal).ThenBy(one => one.Partition.Partition)];
    }

    /// <summary>The partitions in which coordinators will end transactions of these producers.</summary>
    private async Task<HashSet<(long ProducerId, TopicPartition Partition)>> CoordinatedAsync(long[] producers, CancellationToken cancellation)
    {
        var found = new HashSet<(long, TopicPartition)>();
        foreach (var listed in await admin.Transactions.ListAsync(new TransactionFilter { ProducerIds = producers }, cancellation))
        {
            var described = await admin.Transactions.DescribeAsync(listed.TransactionalId, cancellation);
            found.UnionWith(described.Partitions.Select(partition => (described.ProducerId, partition)));
        }

        return found;
    }
}

using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Diagnosis;

/// <summary>Reports transactions that block read_committed consumers, because they hang or have stayed open.</summary>
internal static class TransactionChecks
{
    /// <summary>As for <c>transactions find-hanging</c>: a transaction with a later write may still be ended.</summary>
    private static readonly TimeSpan LongestTransaction = TimeSpan.FromMinutes(15);

    public static async Task<IEnumerable<Finding>> RunAsync(
        KafkaAdmin admin, IReadOnlyList<TopicDescription> topics, IReadOnlyList<SelfReport> nodes, TimeProvider time,
        CancellationToken cancellation)
    {
        var led = from topic in topics
                  from partition in topic.Partitions
                  where partition.Leader >= 0
                  select new TopicPartition(topic.Name, partition.Partition);
        var hanging = await new HangingTransactionSearch(admin, LongestTransaction, time).RunAsync([.. led], cancellation);
        var blocked = nodes.SelectMany(static node => node.BlockedPartitions)
            .Where(one => !hanging.Exists(other => other.Partition == new TopicPartition(one.Topic, one.Partition)))
            .ToLookup(static one => one.ProducerId);
        var filter = new TransactionFilter { ProducerIds = [.. blocked.Select(static same => same.Key)] };
        var listed = blocked.Count == 0 ? [] : await admin.Transactions.ListAsync(filter, cancellation);
        return
        [
            .. hanging.Select(static one => Finding.Problem(
                $"a transaction is hanging in {one.Partition}: read_committed consumers are blocked at offset "
                + $"{one.Producer.TransactionStartOffset}",
                $"Run actorbroker transactions abort {one.Partition.Topic} --partition {one.Partition.Partition} "
                + $"--start-offset {one.Producer.TransactionStartOffset} to abort it")),
            .. blocked.Select(same => OfOpen([.. same], listed.FirstOrDefault(one => one.ProducerId == same.Key)?.TransactionalId)),
        ];
    }

    private static Finding OfOpen(List<BlockedPartition> partitions, string? transactionalId)
    {
        var first = partitions.MinBy(static partition => partition.SinceMs)!;
        return Finding.Warning(
            $"the open transaction of {transactionalId ?? $"producer {first.ProducerId}"} has blocked read_committed consumers of "
            + $"{partitions.Count} partition(s) since {Wording.Time(DateTimeOffset.FromUnixTimeMilliseconds(first.SinceMs))}, including "
            + $"{first.Topic}-{first.Partition} at offset {first.Offset}",
            transactionalId is null
                ? "No coordinator knows it, so run actorbroker transactions find-hanging"
                : "Have its producer commit, or restart that producer, which aborts the transaction") with
        {
            Topic = first.Topic,
            Subject = new(FindingSubject.Transaction, $"{first.ProducerId}"),
        };
    }
}

using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>Finds the partition that holds a key, so that a search can skip all others.</summary>
/// <remarks>
/// Clients differ in their hash, producers may choose partitions themselves, and a topic may have grown. The locator
/// therefore trusts a hash only if it explains the oldest and the newest records of several partitions.
/// </remarks>
internal static class KeyLocator
{
    private const int SampledPartitions = 8;
    private const int SampledRecords = 20;

    /// <returns>Null if the key may be in any partition.</returns>
    public static async Task<int?> FindAsync(ClientOptions access, string topic, ReadOnlyMemory<byte> key, CancellationToken cancellation)
    {
        var consumer = TopicScan.CreateConsumer(access, readCommitted: false);
        await using (consumer.ConfigureAwait(false))
        {
            var all = await consumer.PartitionsOfAsync(topic, cancellation).ConfigureAwait(false);
            if (all.Count < 2 || key.IsEmpty || all.Any(static partition => partition.Leader < 0))
            {
                return null;
            }

            var partitions = all.Select(partition => new TopicPartition(topic, partition.Partition)).ToList();
            var starts = await consumer.BeginningOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
            var ends = await consumer.EndOffsetsAsync(partitions, cancellation).ConfigureAwait(false);
            var sampled = partitions.Where(one => starts[one] < ends[one]).Take(SampledPartitions).ToList();
            var hashes = KeyPartitions.Hashes.ToList();
            HashSet<TopicPartition> withKeys = [];
            var oldest = sampled.ToDictionary(static one => one, one => (starts[one], Math.Min(ends[one], starts[one] + SampledRecords)));
            var newest = sampled.ToDictionary(static one => one, one => (Math.Max(starts[one], ends[one] - SampledRecords), ends[one]));
            await TopicScan.ReadRangesAsync(consumer, oldest, Check, cancellation).ConfigureAwait(false);

            // Without a key among its oldest records, a partition cannot show whether the topic has grown since.
            var hasEvidence = sampled.Count > 0 && withKeys.Count == sampled.Count;
            await TopicScan.ReadRangesAsync(consumer, newest, Check, cancellation).ConfigureAwait(false);
            return hasEvidence && hashes.Select(hash => hash.PartitionOf(key.Span, all.Count)).Distinct().ToList() is [var only]
                ? only
                : null;

            void Check(ConsumeResult record)
            {
                if (record.Key is { IsEmpty: false } stored)
                {
                    // The stored bytes of a key with a schema are not the text that the user searches for.
                    var hasSchema = stored.Span[0] == 0
                        || record.Headers.Any(static header => header.Key.StartsWith("__key_schema", StringComparison.Ordinal));
                    hashes.RemoveAll(hash => hasSchema || hash.PartitionOf(stored.Span, all.Count) != record.Partition.Partition);
                    withKeys.Add(record.Partition);
                }
            }
        }
    }
}

using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;

namespace ActorBroker.Rest.Common;

internal static class OffsetQueries
{
    public static IEnumerable<TopicPartition> AllPartitions(this TopicDescription topic) =>
        topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Partition));

    /// <summary>Looks up an offset in each partition. A time after the last record gives the end of the partition.</summary>
    public static async Task<Dictionary<TopicPartition, long>> OffsetsAsync(
        this ServiceRequest request, IEnumerable<TopicPartition> partitions, OffsetSpec spec, bool readCommitted = false)
    {
        var wanted = partitions.Distinct().ToList();
        if (wanted.Count == 0)
        {
            return [];
        }

        // The end is read first, so that a record that arrives between the two lookups is not skipped.
        var offsets = spec.Timestamp >= 0 ? await request.OffsetsAsync(wanted, OffsetSpec.Latest, readCommitted).ConfigureAwait(false) : [];
        var specs = wanted.ToDictionary(static partition => partition, _ => spec);
        foreach (var found in await request.Caller.Admin.ListOffsetsAsync(specs, readCommitted, request.Cancellation).ConfigureAwait(false))
        {
            KafkaException.ThrowIf(found.Error, $"Failed to look up an offset of {found.Partition}.");
            if (found.Offset >= 0)
            {
                offsets[found.Partition] = found.Offset;
            }
        }

        return offsets;
    }

    public static async Task<long> OffsetAsync(
        this ServiceRequest request, TopicPartition partition, OffsetSpec spec, bool readCommitted = false) =>
        (await request.OffsetsAsync([partition], spec, readCommitted).ConfigureAwait(false))[partition];
}

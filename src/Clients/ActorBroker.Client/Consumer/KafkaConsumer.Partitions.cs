using ActorBroker.Model;

namespace ActorBroker.Client;

/// <summary>Reading partition by partition, for callers that manage the assignment and the offsets themselves.</summary>
public sealed partial class KafkaConsumer
{
    /// <summary>The time after the fetch wait at which a leader's last report of its end offset is outdated.</summary>
    private const int EndOffsetMarginMs = 2000;

    /// <summary>Assigns further partitions, without discarding the records that were fetched for the current partitions.</summary>
    internal void AddPartitions(IEnumerable<(TopicPartition Partition, long Offset)> starts)
    {
        states.Add(starts.Select(static start => (start.Partition, (long?)start.Offset)));
        Wake();
    }

    /// <summary>Assigns further partitions at offsets that are valid only for their topic ids in a cluster.</summary>
    /// <remarks>If the metadata has another id, consuming fails with INCONSISTENT_TOPIC_ID. Look up the offset again then.</remarks>
    internal void AddPartitions(IReadOnlyList<KeyValuePair<TopicPartition, OffsetAndMetadata>> starts, string? clusterId)
    {
        states.Add(starts.Select(static start => (start.Key, (long?)null)), isHeld: true);
        foreach (var (partition, start) in starts)
        {
            states.With(partition, state =>
            {
                state.BindTopic(start.TopicId, clusterId);
                state.MoveTo(start.Offset);
                state.IsHeld = false;
                return true;
            });
        }

        Wake();
    }

    /// <inheritdoc cref="PartitionState.TopicId"/>
    internal Guid TopicIdOf(TopicPartition partition, long position) =>
        states.With(partition, state => state.Position == position ? state.TopicId : Guid.Empty);

    internal void RemovePartitions(IEnumerable<TopicPartition> partitions) => states.Remove(partitions);

    /// <summary>Moves one partition's fetched records to a list, without waiting. Do not mix it with other consume calls.</summary>
    /// <returns>The position, which is negative during a reset, and the readable end offset if a recent fetch reported it.</returns>
    internal (long Position, long? End) Drain(TopicPartition partition, List<ConsumeResult> records, int maxCount)
    {
        var (position, end, endSeenAt) = states.Drain(partition, records, maxCount, out var hasRoom);
        if (hasRoom)
        {
            Wake();
        }

        return (position, Environment.TickCount64 - endSeenAt <= (long)options.FetchMaxWaitMs + EndOffsetMarginMs ? end : null);
    }
}

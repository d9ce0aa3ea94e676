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
    internal void AddPartitions(IReadOnlyList<KeyValuePair<TopicPartition, OffsetAndMetadata>> starts, string? clusterId = null)
    {
        foreach (var (partition, start) in starts)
        {
            states.Add(partition, start.Position, clusterId, isConfirmed: start.TopicId == Guid.Empty);
        }

        Wake();
    }

    /// <summary>Assigns further partitions at stored positions, and returns where they continue. Breaks are reported.</summary>
    internal async Task<Dictionary<TopicPartition, LogPosition>> ResumeAsync(
        IReadOnlyDictionary<TopicPartition, LogPosition> stored, CancellationToken cancellation)
    {
        var valid = await ValidateAsync(stored, cancellation).ConfigureAwait(false);
        foreach (var (partition, position) in valid)
        {
            if (LogBreak.Between(partition, stored[partition], position) is { } found)
            {
                options.OnBreak?.Invoke(found);
            }

            states.Add(partition, position, Cluster.Snapshot.ClusterId, isConfirmed: true);
        }

        Wake();
        return valid;
    }

    /// <inheritdoc cref="PositionValidator.ValidateAsync"/>
    internal Task<Dictionary<TopicPartition, LogPosition>> ValidateAsync(
        IReadOnlyDictionary<TopicPartition, LogPosition> positions, CancellationToken cancellation) =>
        PositionValidator.ValidateAsync(Cluster, positions, cancellation);

    /// <summary>Returns <see cref="PartitionState.Current"/>; null if it is unknown or the partition is not assigned.</summary>
    internal LogPosition? FindPosition(TopicPartition partition) =>
        states.Find(partition, static state => state.Position >= 0 ? state.Current : null);

    /// <summary>Returns <see cref="PartitionState.Consumed"/>; null if it is unknown or the partition is not assigned.</summary>
    internal LogPosition? FindConsumed(TopicPartition partition) => states.Find(partition, static state => state.Consumed);

    /// <summary>Returns what to commit, or to seek to, for a position. One in a deleted topic becomes its successor's start.</summary>
    internal OffsetAndMetadata ToOffset(TopicPartition partition, LogPosition position, string? metadata = null)
    {
        var current = states.Find(partition, state => state.Translate(position)) ?? position;
        return OffsetAndMetadata.Of(current, current.Offset == position.Offset ? metadata : null);
    }

    internal void RemovePartitions(IEnumerable<TopicPartition> partitions) => states.Remove(partitions);

    /// <summary>Moves one partition's fetched records to a list, without waiting. Do not mix it with other consume calls.</summary>
    /// <returns>The position, which is negative during a reset, and the readable end offset if a recent fetch reported it.</returns>
    internal (LogPosition Position, long? End) Drain(TopicPartition partition, List<ConsumeResult> records, int maxCount)
    {
        var (position, end, endSeenAt) = states.Drain(partition, records, maxCount, out var hasRoom);
        if (hasRoom)
        {
            Wake();
        }

        return (position, Environment.TickCount64 - endSeenAt <= (long)options.FetchMaxWaitMs + EndOffsetMarginMs ? end : null);
    }
}

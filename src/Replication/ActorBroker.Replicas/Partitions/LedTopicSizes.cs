namespace ActorBroker.Replicas.Partitions;

/// <summary>Sums the logs that a node leads by topic, and measures only the partitions that have changed. Thread-safe.</summary>
internal sealed class LedTopicSizes(LocalPartitions partitions)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Partition, long> counted = [];
    private readonly Dictionary<string, Total> topics = [];
    private PartitionChangeFeed.Subscription? changes;

    /// <summary>Returns the topics with a leader on this node. Call it periodically: it retains removed partitions until then.</summary>
    public List<Total> Measure()
    {
        using var scope = gate.EnterScope();
        changes ??= partitions.Changes.Subscribe(includesRemoved: true);
        foreach (var partition in changes.Take())
        {
            if (counted.Remove(partition, out var before))
            {
                Add(partition.Id.Topic, -1, -before);
            }

            if (partition.IsLeader && partitions.Contains(partition))
            {
                var bytes = partition.SizeInBytes;
                counted.Add(partition, bytes);
                Add(partition.Id.Topic, 1, bytes);
            }
        }

        return [.. topics.Values];
    }

    private void Add(string topic, int count, long bytes)
    {
        topics.Remove(topic, out var before);
        var after = new Total(topic, count + (before?.Partitions ?? 0), bytes + (before?.Bytes ?? 0));
        if (after.Partitions > 0)
        {
            topics.Add(topic, after);
        }
    }

    internal sealed record Total(string Topic, int Partitions, long Bytes);
}

using System.Collections.Immutable;
using ActorBroker.Model;

namespace ActorBroker.Metadata;

/// <summary>The assigned partitions whose logs a starting broker has lost or regained, as <c>topic-index</c>.</summary>
internal sealed record LogChanges(ImmutableArray<string> Missing, ImmutableArray<string> Returned);

/// <summary>Reads which partitions have lost their last complete copy. They are stored next to the <see cref="BalancingLedger"/>.</summary>
internal static class LostPartitions
{
    public const string Prefix = "lost:";

    public static string KeyOf(TopicImage topic, PartitionImage partition) => $"{Prefix}{topic.Name}-{partition.Index}";

    /// <summary>Returns an entry that is valid only until the partition has a leader again, whichever release elects it.</summary>
    public static string EntryOf(TopicImage topic, PartitionImage partition, NodeId broker) =>
        $"{broker}:{topic.Id}:{partition.LeaderEpoch}";

    /// <summary>Returns the broker that has lost the last complete copy of an offline partition; null for any other partition.</summary>
    public static NodeId? FindBroker(ClusterImage image, TopicImage topic, PartitionImage partition) =>
        partition.Leader == NodeId.None && image.ConfigOf(BalancingLedger.Resource).TryGetValue(KeyOf(topic, partition), out var entry)
            ? partition.Replicas.Where(broker => EntryOf(topic, partition, broker) == entry).Cast<NodeId?>().FirstOrDefault()
            : null;
}

using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>
/// Tracks which partitions were added to a topic after a share group started to read it. They start at offset 0,
/// because the reset policy would skip the records that arrive before the first fetch.
/// </summary>
/// <remarks>
/// Kafka's record format has no field for the initial partition count, so a load derives it from the oldest record that
/// lists the topic. That count can only be too low, which delivers older records but never skips any.
/// </remarks>
internal sealed class AddedPartitions(ITopicCatalog topics)
{
    private Dictionary<TopicId, int> initialCounts = [];
    private SharePartitionStates? observed;

    public bool Contains(TopicIdPartition partition) =>
        initialCounts.TryGetValue(partition.TopicId, out var count) && partition.Partition >= count;

    public void Observe(SharePartitionStates states, bool isLoading)
    {
        if (ReferenceEquals(states, observed))
        {
            return;
        }

        observed = states;
        initialCounts = states.Begun.Topics.Union(states.Beginning.Topics).ToDictionary(
            static topic => topic,
            topic => initialCounts.TryGetValue(topic, out var count) ? count : InitialCount(states, topic, isLoading));
    }

    private int InitialCount(SharePartitionStates states, TopicId topic, bool isLoading)
    {
        if (!states.Begun[topic].Any())
        {
            return states.Beginning[topic].Max() + 1;
        }

        // An offset reset may name only some of the topic's partitions.
        return !isLoading && topics.Find(topic) is { } current ? current.PartitionCount : states.Begun[topic].Max() + 1;
    }
}

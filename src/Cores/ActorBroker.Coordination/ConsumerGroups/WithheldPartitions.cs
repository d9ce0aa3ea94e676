using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>The partitions that an operator has taken from a consumer group.</summary>
internal sealed class WithheldPartitions(Func<PartitionSelection> read, ITopicCatalog topics)
{
    public PartitionSelection Current => read();

    /// <summary>
    /// Gets a hash that is the same on every node, and 0 without a pause. As a part of the topics' hash, it makes any coordinator
    /// notice that the target is outdated.
    /// </summary>
    public long Hash => Current.ToString().Aggregate(0L, static (hash, character) => unchecked((hash ^ character) * 0x100000001b3));

    public PartitionSet RemoveFrom(PartitionSet partitions) => Current is { IsEmpty: false } withheld
        ? partitions.Where(one => topics.Find(one.TopicId) is not { } topic || !withheld.Contains(new(topic.Name, one.Partition)))
        : partitions;
}

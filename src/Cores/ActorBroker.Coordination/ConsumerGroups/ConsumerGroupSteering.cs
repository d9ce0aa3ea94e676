using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Answers the questions of steering from a consumer group's log.</summary>
/// <param name="isWriting">Whether a change of the members is on its way to the log.</param>
internal sealed class ConsumerGroupSteering(ConsumerGroupLog group, ITopicCatalog topics, bool isWriting) : ISteerableMembers
{
    public string? SteeringObstacle => null;

    /// <summary>A static member that has left for a while reads its offsets again when it returns.</summary>
    private IEnumerable<ConsumerMember> Present =>
        group.Members.Values.Where(static member => member.Current.Epoch != MemberEpochs.LeaveForAWhile);

    public string? FindReleaseBlocker(PartitionSelection partitions) =>
        Present.FirstOrDefault(member => PartitionsOf(member).Any(partitions.Contains)) is { Details: var holder }
            ? $"{GroupSteerer.NameOf(holder.ClientId, holder.ClientHost)} to give up its partitions"
            : isWriting ? "the rebalance" : null;

    public bool HaveReceived(IEnumerable<TopicPartition> partitions)
    {
        var assigned = Present.SelectMany(member => ToNames(member.Current.Assigned)).ToHashSet();
        var subscribed = Present.SelectMany(member => group.TopicsOf(member.Details)).ToHashSet();
        return partitions.All(partition => assigned.Contains(partition) || !subscribed.Contains(partition.Topic));
    }

    public IEnumerable<TopicPartition> HeldBy(string? memberId) =>
        memberId is null ? Present.SelectMany(PartitionsOf)
        : group.Members.TryGetValue(memberId, out var member) ? PartitionsOf(member)
        : [];

    private IEnumerable<TopicPartition> PartitionsOf(ConsumerMember member) =>
        ToNames(member.Current.Assigned.Concat(member.Current.Revoking))
            .Concat(ClassicSteering.KeptWhileJoining(member.Details.Classic?.Protocols ?? []));

    private IEnumerable<TopicPartition> ToNames(IEnumerable<TopicIdPartition> partitions) =>
        from partition in partitions
        let topic = topics.Find(partition.TopicId)
        where topic is not null
        select new TopicPartition(topic.Name, partition.Partition);
}

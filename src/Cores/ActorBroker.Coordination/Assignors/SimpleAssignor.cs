using ActorBroker.Model;

namespace ActorBroker.Coordination.Assignors;

/// <summary>
/// The assignor of share groups (KIP-932), whose members may have a partition together. Each partition has the same number of members, the fewest that keep everybody busy.
/// </summary>
public sealed class SimpleAssignor : IGroupAssignor
{
    public string Name => "simple";

    public IReadOnlyDictionary<string, PartitionSet> Assign(AssignorInput input)
    {
        var group = new NumberedGroup(input);
        var sharing = new PartitionSharing(group);
        if (group.HaveSameTopics)
        {
            sharing.Share([.. group.Topics.SelectMany(Offered)], [.. Enumerable.Range(0, group.Members.Length)]);
        }
        else
        {
            foreach (var topic in group.Topics)
            {
                sharing.Share([.. Offered(topic)], topic.Subscribers);
            }
        }

        return group.Answer(sharing.Partitions);

        IEnumerable<int> Offered(SubscribedTopic topic) =>
            Enumerable.Range(0, topic.Count).Where(partition => input.Offered?.Contains(new TopicIdPartition(topic.Id, partition)) ?? true).Select(partition => topic.First + partition);
    }
}

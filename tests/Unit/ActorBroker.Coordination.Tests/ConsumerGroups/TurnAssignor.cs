using ActorBroker.Coordination.Assignors;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.ConsumerGroups;

/// <summary>Gives each partition to the next of its topic's readers, in the order of their ids: what comes of it can be told in advance.</summary>
internal sealed class TurnAssignor(string name = "turn") : IGroupAssignor
{
    public string Name { get; } = name;

    public bool Fails { get; set; }

    public IReadOnlyDictionary<string, PartitionSet> Assign(AssignorInput input)
    {
        if (Fails)
        {
            throw new InvalidOperationException("The assignor has a bug.");
        }

        var assigned = input.Members.Keys.ToDictionary(static memberId => memberId, static _ => new List<TopicIdPartition>());
        foreach (var (topic, count) in input.PartitionCounts)
        {
            var readers = input.Members.Where(member => member.Value.Topics.Contains(topic)).Select(static member => member.Key).Order(StringComparer.Ordinal).ToList();
            for (var partition = 0; partition < count && readers.Count > 0; partition++)
            {
                assigned[readers[partition % readers.Count]].Add(new TopicIdPartition(topic, partition));
            }
        }

        return assigned.ToDictionary(static member => member.Key, static member => PartitionSet.Of(member.Value));
    }
}

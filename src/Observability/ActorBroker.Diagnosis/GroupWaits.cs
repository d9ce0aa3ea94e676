using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Diagnosis;

/// <summary>What a member of a group has to do before others can go on, as far as it follows from the assignments.</summary>
/// <param name="GivesUp">Partitions that others are to have.</param>
/// <param name="HasToAsk">There are new partitions for it, of which it has not heard.</param>
/// <param name="WaitsFor">Ids of members that still have its partitions, some of them.</param>
public sealed record GroupWaits(GroupMember Member, IReadOnlyList<TopicPartition> GivesUp, bool HasToAsk, IReadOnlyList<string> WaitsFor)
{
    /// <summary>Of each member of a group. Only groups whose coordinator assigns say enough for it.</summary>
    /// <param name="maxWaitsFor">How many ids are named for each member.</param>
    public static IEnumerable<GroupWaits> Of(GroupDescription group, int maxWaitsFor)
    {
        var owners = new Dictionary<TopicPartition, string>();
        foreach (var member in group.Members.Where(static member => member.Target is not null))
        {
            foreach (var partition in member.Assignment)
            {
                owners.TryAdd(partition, member.MemberId);
            }
        }

        return group.Members.Select(member =>
        {
            var target = member.Target ?? member.Assignment;
            return new GroupWaits(
                member, [.. member.Assignment.Except(target)], member.Epoch < group.AssignmentEpoch,
                [.. target.Except(member.Assignment).Select(partition => owners.GetValueOrDefault(partition)).OfType<string>().Distinct().Take(maxWaitsFor)]);
        });
    }
}

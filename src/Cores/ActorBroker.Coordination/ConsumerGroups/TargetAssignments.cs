using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Has an assignor decide what each member of a group is to have in the end.</summary>
/// <param name="assignors">The first one is taken where members do not mind.</param>
/// <param name="deadlines">They tell whose next heartbeat comes first.</param>
internal sealed class TargetAssignments(
    string groupId, ITopicCatalog topics, IReadOnlyList<IGroupAssignor> assignors, MemberDeadlines deadlines, AssignorFailures failures,
    WithheldPartitions withheld)
{
    /// <summary>The assignor that most members want of those who want one.</summary>
    public IGroupAssignor AssignorOf(ConsumerGroupLog group)
    {
        var wanted = group.Members.Values.Select(static member => member.Details.ServerAssignor).OfType<string>()
            .CountBy(static name => name).OrderByDescending(static votes => votes.Value).ThenBy(static votes => votes.Key, StringComparer.Ordinal).FirstOrDefault().Key;
        return assignors.FirstOrDefault(assignor => assignor.Name == wanted) ?? assignors[0];
    }

    /// <summary>Computes the target for the present epoch of the group, and records what changes.</summary>
    /// <returns>False when the assignor fails.</returns>
    public bool TryRenew(GroupDraft<ConsumerGroupLog> draft, long nowMs)
    {
        var group = draft.State;
        var counts = group.SubscribedTopics.Select(topics.Find).OfType<CatalogTopic>().ToDictionary(static topic => topic.Id, static topic => topic.PartitionCount);
        IReadOnlyDictionary<string, PartitionSet> assigned;
        try
        {
            assigned = AssignorOf(group).Assign(new AssignorInput(MembersOf(group), counts));
        }
        catch (Exception error)
        {
            failures.Report(AssignorOf(group).Name, group.Epoch, error);
            return false; // the members keep what they have
        }

        foreach (var memberId in group.Members.Keys)
        {
            var target = withheld.RemoveFrom(assigned.GetValueOrDefault(memberId, PartitionSet.Empty));
            if (!group.Targets.TryGetValue(memberId, out var before) || !before.Equals(target))
            {
                draft.Add(new ConsumerGroupRecord.Target(groupId, memberId, target));
            }
        }

        draft.Add(new ConsumerGroupRecord.TargetEpoch(groupId, new TargetAssignmentEpoch(group.Epoch, nowMs)));
        return true;
    }

    /// <summary>Most members of a group subscribe to the same topics: they share one set.</summary>
    private Dictionary<string, AssignorMember> MembersOf(ConsumerGroupLog group)
    {
        var members = new Dictionary<string, AssignorMember>(group.Members.Count);
        MemberDetails? last = null;
        HashSet<TopicId> subscribed = [];
        foreach (var (memberId, member) in group.Members)
        {
            var details = member.Details;
            if (last is null || last.TopicExpression != details.TopicExpression || !last.TopicNames.AsSpan().SequenceEqual(details.TopicNames.AsSpan()))
            {
                subscribed = [.. group.TopicsOf(details).Select(topics.Find).OfType<CatalogTopic>().Select(static topic => topic.Id)];
                last = details;
            }

            // Who was heard of longest ago comes next; who joins is being answered now.
            members.Add(memberId, new AssignorMember(details.InstanceId, details.RackId, subscribed, group.TargetOf(memberId)) { HearsAt = deadlines.Find(memberId, MemberDuty.Heartbeat) ?? 0 });
        }

        return members;
    }
}

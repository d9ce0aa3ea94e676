using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Says of the members of a streams group who has to give up what, and who waits for it.</summary>
internal sealed class StreamsGroupExplanation(StreamsGroupLog group, ITopicCatalog topics, MemberDeadlines deadlines, int sessionTimeoutMs)
{
    private IReadOnlyList<Subtopology> Parts => group.Topology?.Subtopologies ?? [];

    public IReadOnlyList<MemberExplanation> Members() => [.. group.Members.Values.Select(Explain)];

    private MemberExplanation Explain(StreamsMember member)
    {
        var sessionEndMs = deadlines.Find(member.Id, MemberDuty.Heartbeat);
        var missing = member.Current.State == StreamsMemberState.UnrevokedTasks ? MissingStep.GiveUp
            : member.Current.Epoch < group.TargetEpoch ? MissingStep.Heartbeat
            : MissingStep.None;
        var awaited = group.TargetOf(member.Id).Active.Except(member.Current.Assigned.Active);
        string[] waitsFor =
        [
            .. group.Members.Values.Where(other => other.Id != member.Id && other.Current.Assigned.Active.Union(other.Current.Revoking.Active).Overlaps(awaited))
                .Select(static other => other.Id).Take(MemberExplanation.MaxWaitsFor),
        ];
        return new MemberExplanation(
            member.Id, member.Details.InstanceId, member.Details.ClientId, member.Details.ClientHost, sessionEndMs - sessionTimeoutMs,
            missing, missing == MissingStep.GiveUp ? deadlines.Find(member.Id, MemberDuty.Revoke) ?? sessionEndMs : missing == MissingStep.None ? null : sessionEndMs,
            missing == MissingStep.GiveUp ? PartitionsOf(member.Current.Revoking.Active) : PartitionSet.Empty, waitsFor);
    }

    /// <summary>People know the partitions that tasks read.</summary>
    private PartitionSet PartitionsOf(IReadOnlyCollection<TaskId> tasks) => PartitionSet.Of(
        from part in Parts
        from topic in part.Sources.Select(topics.Find).OfType<CatalogTopic>()
        from task in tasks
        where task.Subtopology == part.Id && task.Partition < topic.PartitionCount
        select new TopicIdPartition(topic.Id, task.Partition));
}

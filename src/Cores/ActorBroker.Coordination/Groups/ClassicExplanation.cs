using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>Says of the members of a classic group who has to do what before they can go on.</summary>
internal static class ClassicExplanation
{
    /// <param name="deadlineMs">When those who have not done their part are removed.</param>
    public static IReadOnlyList<MemberExplanation> Of(ClassicGroup group, long deadlineMs)
    {
        string[] awaited = [.. group.Members.Where(member => Missing(group, member) != MissingStep.None).Select(static member => member.MemberId).Take(MemberExplanation.MaxWaitsFor)];
        return [.. group.Members.Select(member => Explain(group, member, deadlineMs, awaited))];
    }

    public static GroupReply.Describe Describe(ClassicGroup group)
    {
        var isStable = group.State == GroupState.Stable;
        return new GroupReply.Describe(
            CoordinatorError.None, group.State, group.ProtocolType ?? "", isStable ? group.Protocol ?? "" : "",
            [.. group.Members.Select(member => new DescribedMember(
                member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost,
                isStable ? member.Metadata(group.Protocol) : default, isStable ? member.Assignment : default))]);
    }

    private static MemberExplanation Explain(ClassicGroup group, GroupMember member, long deadlineMs, string[] awaited)
    {
        var missing = Missing(group, member);
        var waits = member.AwaitingJoin is not null || member.AwaitingSync is not null;
        return new MemberExplanation(
            member.MemberId, member.GroupInstanceId, member.ClientId, member.ClientHost,
            member.SessionDeadlineMs == long.MaxValue || waits ? null : member.SessionDeadlineMs - member.SessionTimeoutMs,
            missing, missing == MissingStep.None ? null : deadlineMs, PartitionSet.Empty, waits ? awaited : []);
    }

    private static MissingStep Missing(ClassicGroup group, GroupMember member) => group.State switch
    {
        GroupState.PreparingRebalance when member.AwaitingJoin is null => MissingStep.Join,
        GroupState.CompletingRebalance when group.IsLeader(member) && member.AwaitingSync is null => MissingStep.Assign,
        GroupState.CompletingRebalance or GroupState.Stable when group.PendingSync.Contains(member.MemberId) => MissingStep.Sync,
        _ => MissingStep.None,
    };
}

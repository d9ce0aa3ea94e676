using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>Says of the members of a consumer group who has to give up what, and who waits for it.</summary>
internal static class ConsumerGroupExplanation
{
    /// <param name="sessionTimeoutMs">Of members that speak the group's own protocol.</param>
    public static IReadOnlyList<MemberExplanation> Of(ConsumerGroupLog group, MemberDeadlines deadlines, int sessionTimeoutMs) =>
        [.. group.Members.Values.Select(member => Explain(group, member, deadlines, member.Details.Classic?.SessionTimeoutMs ?? sessionTimeoutMs))];

    private static MemberExplanation Explain(ConsumerGroupLog group, ConsumerMember member, MemberDeadlines deadlines, int sessionTimeoutMs)
    {
        var sessionEndMs = deadlines.Find(member.Id, MemberDuty.Heartbeat);
        var missing = member.Current.State == MemberState.UnrevokedPartitions ? MissingStep.GiveUp
            : member.Current.Epoch < group.TargetEpoch ? MissingStep.Heartbeat
            : MissingStep.None;
        string[] waitsFor =
        [
            .. group.TargetOf(member.Id).Except(member.Current.Assigned)
                .Select(partition => group.Owners.GetValueOrDefault(partition)).OfType<string>()
                .Where(owner => owner != member.Id).Distinct().Take(MemberExplanation.MaxWaitsFor),
        ];
        return new MemberExplanation(
            member.Id, member.Details.InstanceId, member.Details.ClientId, member.Details.ClientHost, sessionEndMs - sessionTimeoutMs,
            missing, missing == MissingStep.GiveUp ? deadlines.Find(member.Id, MemberDuty.Revoke) ?? sessionEndMs : missing == MissingStep.None ? null : sessionEndMs,
            missing == MissingStep.GiveUp ? member.Current.Revoking : PartitionSet.Empty, waitsFor);
    }
}

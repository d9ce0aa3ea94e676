using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>Static members that come back without their id (KIP-345): each takes its place again under a new one, and whoever still uses the old is fenced.</summary>
internal sealed class StaticReplacements(
    ClassicGroup group, StoredGroup stored, GroupRebalance rebalance, MemberSessions sessions, MemberRequests requests, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    public void Replace(GroupRequest.Join request, GroupMember member, string newMemberId, long nowMs)
    {
        var replaced = new ReplacedMember(member.MemberId, member.Protocols, group.LeaderId ?? "", request.SupportsSkippingAssignment);
        requests.AnswerJoin(member, GroupReply.Join.Failed(member.MemberId, CoordinatorError.FencedInstanceId));
        requests.AnswerSync(member, GroupReply.Sync.Failed(CoordinatorError.FencedInstanceId));
        group.ChangeId(member, newMemberId);
        requests.AwaitJoin(member, request);
        sessions.HeardOf(member, nowMs);

        if (group.State == GroupState.Stable && group.SelectProtocol() == group.Protocol && !HasOtherTopics(member, replaced))
        {
            member.Replaced = replaced;
            effects.Write([new GroupRecord.Metadata(group.GroupId, group.Snapshot())], []);
            return;
        }

        group.NoteGone(replaced.MemberId, RebalanceCause.MemberFenced);
        if (group.State is GroupState.CompletingRebalance or GroupState.Stable)
        {
            // The leader may be assigning to the old id right now.
            rebalance.Begin(nowMs);
        }
    }

    /// <summary>The log has the new ids. In a stable group only members that took their place again wait for their join.</summary>
    public void Confirm(GroupSnapshot snapshot, long nowMs)
    {
        foreach (var member in Waiting(snapshot))
        {
            group.NoteGone(member.Replaced!.MemberId, RebalanceCause.MemberFenced);
            var leads = group.IsLeader(member);
            var skips = member.Replaced.SupportsSkippingAssignment;
            // Before KIP-814 a returning leader was shown its own old id as the leader, so that it would not assign.
            requests.AnswerJoin(member, requests.Joined(member) with
            {
                LeaderId = skips ? group.LeaderId! : member.Replaced.LeaderId,
                SkipAssignment = skips && leads,
                Members = skips && leads ? requests.JoinedMembers() : [],
            });
            sessions.HeardOf(member, nowMs);
        }
    }

    /// <summary>The members are again those that the log knows, unless a later record with the same newcomer is still on its way.</summary>
    public void Undo(GroupSnapshot snapshot, WriteOutcome outcome, long nowMs)
    {
        foreach (var member in Waiting(snapshot))
        {
            if (effects.InFlight.Any(record => record is GroupRecord.Metadata later && Holds(later.Snapshot, member)))
            {
                continue;
            }

            var replaced = member.Replaced!;
            var known = stored.Snapshot!.Members.First(known => known.GroupInstanceId == member.GroupInstanceId);
            group.ChangeProtocols(
                member, known.MemberId == replaced.MemberId ? replaced.Protocols : [new GroupProtocol(stored.Snapshot.Protocol ?? "", known.Subscription)]);
            member.RebalanceTimeoutMs = known.RebalanceTimeoutMs;
            member.SessionTimeoutMs = known.SessionTimeoutMs;
            group.ChangeId(member, known.MemberId);
            requests.AnswerJoin(member, requests.Joined(member) with { Error = outcome.ForMembers(), MemberId = "", LeaderId = replaced.LeaderId, Members = [] });
            sessions.HeardOf(member, nowMs);
        }
    }

    /// <summary>Kafka leaves such a member with the partitions of topics that it does not want any more, until another one comes or goes.</summary>
    private bool HasOtherTopics(GroupMember member, ReplacedMember replaced)
    {
        HashSet<string> before = [], now = [];
        return SubscribedTopics.TryAddTo(before, replaced.Protocols.FirstOrDefault(offered => offered.Name == group.Protocol).Metadata.Span)
            && SubscribedTopics.TryAddTo(now, member.Metadata(group.Protocol).Span)
            && !now.SetEquals(before);
    }

    private GroupMember[] Waiting(GroupSnapshot snapshot) => [.. group.Members.Where(member => member.AwaitingJoin is not null && Holds(snapshot, member))];

    private static bool Holds(GroupSnapshot snapshot, GroupMember member) => snapshot.Members.Any(written => written.MemberId == member.MemberId);
}

using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>The joins and syncs of members that wait, and how they are answered: each once.</summary>
internal sealed class MemberRequests(ClassicGroup group, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    /// <summary>A member joins again, with what it offers now.</summary>
    public void AwaitJoin(GroupMember member, GroupRequest.Join request)
    {
        // A second join of the same member replaces the first, whose connection is most likely gone.
        AnswerJoin(member, GroupReply.Join.Failed(member.MemberId, CoordinatorError.RebalanceInProgress));
        group.ChangeProtocols(member, request.Protocols);
        member.RebalanceTimeoutMs = request.RebalanceTimeoutMs;
        member.SessionTimeoutMs = request.SessionTimeoutMs;
        group.AwaitJoin(member, request.Token);
    }

    /// <returns>False when no join of the member waits.</returns>
    public bool AnswerJoin(GroupMember member, GroupReply.Join reply)
    {
        if (group.TakeJoin(member) is not { } token)
        {
            return false;
        }

        effects.Reply(token, reply);
        return true;
    }

    /// <returns>False when no sync of the member waits.</returns>
    public bool AnswerSync(GroupMember member, GroupReply.Sync reply)
    {
        if (member.AwaitingSync is not { } token)
        {
            return false;
        }

        member.AwaitingSync = null;
        effects.Reply(token, reply);
        return true;
    }

    /// <summary>Takes a member out of the group, and tells it so if it waits.</summary>
    public void Dismiss(GroupMember member, RebalanceCause cause)
    {
        group.NoteGone(member.MemberId, cause);
        AnswerJoin(member, GroupReply.Join.Failed("", CoordinatorError.UnknownMemberId));
        AnswerSync(member, GroupReply.Sync.Failed(CoordinatorError.UnknownMemberId));
        group.Remove(member);
    }

    /// <summary>The member belongs to this generation. Who leads it is told of all others.</summary>
    public GroupReply.Join Joined(GroupMember member) => new(
        CoordinatorError.None, member.MemberId, group.Generation, group.ProtocolType, group.Protocol, group.LeaderId ?? "", false,
        group.IsLeader(member) && group.State == GroupState.CompletingRebalance ? JoinedMembers() : []);

    public JoinedMember[] JoinedMembers() =>
        [.. group.Members.Select(member => new JoinedMember(member.MemberId, member.GroupInstanceId, member.Metadata(group.Protocol)))];

    public GroupReply.Sync Synced(GroupMember member) => new(CoordinatorError.None, group.ProtocolType, group.Protocol, member.Assignment);
}

namespace ActorBroker.Coordination.Groups;

/// <summary>How long members may be silent, and how long an id that was given out is kept for whoever asked.</summary>
/// <remarks>
/// Instead of a timer per member there are deadlines, and one wake-up at the earliest of them. A heartbeat only moves a deadline
/// later, so that it costs neither a timer nor an effect.
/// </remarks>
internal sealed class MemberSessions(ClassicGroup group, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    /// <summary>The earliest deadline; MaxValue for none.</summary>
    public long NextDeadlineMs
    {
        get
        {
            var next = long.MaxValue;
            foreach (var member in group.Members)
            {
                next = Math.Min(next, member.SessionDeadlineMs);
            }

            foreach (var deadlineMs in group.PendingMembers.Values)
            {
                next = Math.Min(next, deadlineMs);
            }

            return next;
        }
    }

    /// <summary>Any sign of life: the session starts anew.</summary>
    public void HeardOf(GroupMember member, long nowMs) => EndAt(member, nowMs + member.SessionTimeoutMs);

    public void EndAt(GroupMember member, long deadlineMs)
    {
        member.SessionDeadlineMs = deadlineMs;
        effects.WakeBy(deadlineMs);
    }

    /// <summary>Keeps an id for a member that has to come back with it (KIP-394).</summary>
    public void Reserve(string memberId, long deadlineMs)
    {
        group.PendingMembers[memberId] = deadlineMs;
        effects.WakeBy(deadlineMs);
    }

    /// <summary>Forgets the ids for which nobody came.</summary>
    /// <returns>Whether there were any.</returns>
    public bool DropUnclaimed(long nowMs)
    {
        var isAny = false;
        foreach (var (memberId, deadlineMs) in group.PendingMembers.ToArray())
        {
            isAny |= deadlineMs <= nowMs && group.PendingMembers.Remove(memberId);
        }

        return isAny;
    }

    /// <summary>Whether the member was silent for too long.</summary>
    public bool IsOver(GroupMember member, long nowMs)
    {
        if (member.SessionDeadlineMs > nowMs)
        {
            return false;
        }

        // Who waits for an answer of ours is not expected to heartbeat; the answer starts the session again.
        // New members do time out: nobody may ever come to fetch the answer.
        if (!member.IsNew && (member.AwaitingJoin is not null || member.AwaitingSync is not null))
        {
            member.SessionDeadlineMs = long.MaxValue;
            return false;
        }

        return true;
    }
}

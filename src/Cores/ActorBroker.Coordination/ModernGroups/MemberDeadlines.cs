using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>What a member has to do in time.</summary>
internal enum MemberDuty
{
    /// <summary>To be heard of.</summary>
    Heartbeat,

    /// <summary>To give up the partitions that others are to have.</summary>
    Revoke,

    /// <summary>To join again, as a member of the classic protocol does.</summary>
    Rejoin,

    /// <summary>To ask for its assignment, as a member of the classic protocol does.</summary>
    Sync,

    /// <summary>Nobody's duty: the group waits for more members before it assigns for the first time.</summary>
    Gather,
}

/// <summary>
/// Until when members have to do what they have to. Nothing here is durable: after a load everybody has the whole time again. There is one wake-up at the earliest deadline, and moving one later costs nothing.
/// </summary>
internal sealed class MemberDeadlines(CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    private readonly Dictionary<(string MemberId, MemberDuty Duty), long> deadlines = [];

    public void Set(string memberId, MemberDuty duty, long deadlineMs)
    {
        deadlines[(memberId, duty)] = deadlineMs;
        effects.WakeBy(deadlineMs);
    }

    /// <summary>Null when the member has nothing of the kind to do.</summary>
    public long? Find(string memberId, MemberDuty duty) => deadlines.TryGetValue((memberId, duty), out var deadlineMs) ? deadlineMs : null;

    public bool IsSet(string memberId, MemberDuty duty) => deadlines.ContainsKey((memberId, duty));

    public void Clear(string memberId, MemberDuty duty) => deadlines.Remove((memberId, duty));

    public void Clear() => deadlines.Clear();

    /// <summary>The duties whose time is over; they are forgotten. Asks for the wake-up at the next deadline.</summary>
    public IReadOnlyList<(string MemberId, MemberDuty Duty)> TakeOverdue(long nowMs)
    {
        List<(string, MemberDuty)> overdue = [];
        var nextMs = long.MaxValue;
        foreach (var (duty, deadlineMs) in deadlines)
        {
            if (deadlineMs <= nowMs)
            {
                overdue.Add(duty);
            }
            else
            {
                nextMs = Math.Min(nextMs, deadlineMs);
            }
        }

        overdue.ForEach(duty => deadlines.Remove(duty));
        if (nextMs != long.MaxValue)
        {
            effects.WakeBy(nextMs);
        }

        return overdue;
    }
}

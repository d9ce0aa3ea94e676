using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ModernGroups;

/// <summary>
/// How soon members are to be heard of again. By heartbeats they learn what they are to have, and give up what others wait for: these come quickly after an assignment, and the less often the longer it holds. So a rebalance takes little longer
/// than its members do, another one soon after it is as quick, and a group at rest costs no more than it is set to.
/// </summary>
/// <remarks>
/// Members that have started together, or were told of an assignment together, would come together ever after. Each has its own moment in the interval instead, so that there is always somebody who comes soon and can take what a member had that left.
/// </remarks>
/// <param name="ShortestMs">Just after an assignment.</param>
/// <param name="UsualMs">In a group at rest.</param>
internal readonly record struct HeartbeatPace(int ShortestMs, int UsualMs)
{
    /// <summary>The interval is this part of the time since the assignment at most.</summary>
    private const int PartOfAge = 3;

    /// <summary>For each member of the group: all together send 500 heartbeats a second at most.</summary>
    private const int ShortestMsPerMember = 2;

    /// <summary>Who comes earlier than its moment by less than this part of the interval has come in time.</summary>
    private const int PartThatIsEarly = 8;

    /// <summary>While the group waits for its first assignment.</summary>
    public int WaitingMs(int members) => (int)Math.Min(Math.Max(ShortestMs, (long)members * ShortestMsPerMember), UsualMs);

    /// <param name="memberId">Whose heartbeat is answered.</param>
    /// <param name="target">The group's last assignment.</param>
    public int IntervalMs(string memberId, TargetAssignmentEpoch? target, int members, long nowMs)
    {
        var shortestMs = WaitingMs(members);
        var longestMs = Math.Max(shortestMs, (nowMs - (target?.ComputedAtMs ?? 0)) / PartOfAge);

        // Halves of halves: a member's moments of a longer interval are among those of a shorter one.
        var intervalMs = UsualMs;
        while (intervalMs > longestMs)
        {
            intervalMs /= 2;
        }

        return intervalMs <= shortestMs ? shortestMs : Math.Min(UntilItsMoment(MomentOf(memberId), intervalMs, nowMs), UsualMs);
    }

    /// <summary>Ids that differ little give moments that differ much.</summary>
    private static uint MomentOf(string memberId) => unchecked((uint)CoordinatorPartition.Of(memberId, int.MaxValue) * 2_654_435_769);

    private static int UntilItsMoment(uint momentMs, int intervalMs, long nowMs)
    {
        var leftMs = intervalMs - (int)((nowMs + momentMs) % intervalMs);
        return leftMs < intervalMs / PartThatIsEarly ? int.CreateSaturating((long)leftMs + intervalMs) : leftMs;
    }
}

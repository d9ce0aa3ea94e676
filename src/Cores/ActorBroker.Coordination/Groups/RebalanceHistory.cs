using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>The members of a group at one time. Who changes the group leaves this as it is.</summary>
internal readonly record struct MemberList(int Count, IEnumerable<string> Ids)
{
    public static MemberList Empty { get; } = new(0, []);
}

/// <summary>Remembers the last rebalances of a group, which it finds by looking at the group after each step. Whose coming or going began them is found out when somebody asks: a group may have many members.</summary>
internal sealed class RebalanceHistory
{
    private const int Kept = 10;
    private const int MaxMemberIds = 5;

    private readonly LinkedList<Rebalance> rebalances = [];

    /// <summary>Departures after which no rebalance began, newest first.</summary>
    private readonly LinkedList<PastDeparture> alone = [];
    private MemberList members = MemberList.Empty;
    private GroupState state = GroupState.Empty;
    private int epoch;

    /// <summary>Gets or sets whether the next change of the group follows from a pause or a resume.</summary>
    public bool IsSteered { get; set; }

    /// <summary>Newest first.</summary>
    public IReadOnlyList<PastRebalance> Rebalances => [.. rebalances.Select(Explain)];

    /// <summary>Those that are the cause of none of the rebalances, newest first.</summary>
    public IReadOnlyList<PastDeparture> Departures => [.. alone.Concat(rebalances.SelectMany(Unsaid)).OrderByDescending(static one => one.AtMs).Take(Kept)];

    /// <summary>Gets the time of the latest entry; null if there is none.</summary>
    public long? LastChangeMs => rebalances.First?.Value.BeganMs is var beganMs && !(beganMs > alone.First?.Value.AtMs)
        ? alone.First?.Value.AtMs ?? beganMs
        : beganMs;

    /// <summary>Gets the estimated memory.</summary>
    public int Bytes => 160 + (200 * alone.Count) + rebalances.Sum(static rebalance => 300 + (150 * rebalance.After.Count));

    /// <summary>Members went, and no rebalance began with that.</summary>
    public void Add(IReadOnlyList<Departure> gone, long nowMs)
    {
        foreach (var (memberId, cause) in gone)
        {
            alone.AddFirst(new PastDeparture(memberId, cause, nowMs));
            if (alone.Count > Kept)
            {
                alone.RemoveLast();
            }
        }
    }

    /// <summary>Whether the group has changed so that it has to be observed. It is asked after each step.</summary>
    public bool IsNews(GroupState stateNow, int epochNow) => stateNow != state || epochNow != epoch;

    /// <param name="epochNow">Of a classic group the generation.</param>
    /// <param name="happened">What led to it; null for the end of a write.</param>
    /// <param name="gone">Who went in this step.</param>
    public void Observe(GroupType type, GroupState stateNow, int epochNow, MemberList membersNow, CoordinatorEvent? happened, IReadOnlyList<Departure> gone, long nowMs)
    {
        var isNextEpoch = epochNow != epoch && happened is not CoordinatorEvent.Loaded;
        var begins = type == GroupType.Classic
            ? state != GroupState.PreparingRebalance && (isNextEpoch || stateNow == GroupState.PreparingRebalance)
            : isNextEpoch && membersNow.Count + members.Count > 0;
        if (begins)
        {
            End(nowMs, isInterrupted: true);
            rebalances.AddFirst(new Rebalance(type, members, membersNow, happened is CoordinatorEvent.Loaded,
                (happened as GroupRequest.Join)?.MemberId, [.. gone.Take(MaxMemberIds)], nowMs, null, false, membersNow.Count)
            {
                IsSteered = IsSteered,
            });
            if (rebalances.Count > Kept)
            {
                rebalances.RemoveLast();
            }
        }
        else
        {
            Add(gone, nowMs);
        }

        IsSteered = false;
        (state, epoch, members) = (stateNow, epochNow, membersNow);
        if (stateNow is GroupState.Stable or GroupState.Empty or GroupState.Dead)
        {
            End(nowMs, isInterrupted: false);
        }
    }

    private static PastRebalance Explain(Rebalance rebalance)
    {
        string[] joined = [.. rebalance.After.Ids.Except(rebalance.Before.Ids).Take(MaxMemberIds)];
        string[] left = [.. rebalance.Before.Ids.Except(rebalance.After.Ids).Take(MaxMemberIds)];
        var (cause, memberIds) = rebalance.IsOfLoad ? (RebalanceCause.CoordinatorStarted, [])
            : joined.Length > 0 ? (RebalanceCause.MemberJoined, joined)
            : rebalance.Gone is [var first, ..] ? (first.Cause, [.. rebalance.Gone.Where(one => one.Cause == first.Cause).Select(static one => one.MemberId)])
            : left.Length > 0 ? (RebalanceCause.MemberLeft, left)
            : rebalance.IsSteered ? (RebalanceCause.Steered, [])
            : rebalance.Type == GroupType.Streams ? (RebalanceCause.TasksReassigned, [])
            : rebalance.Type != GroupType.Classic ? (RebalanceCause.TopicsChanged, [])
            : rebalance.Rejoined is { } memberId ? (RebalanceCause.MemberChanged, [memberId])
            : (RebalanceCause.NotStored, Array.Empty<string>());
        return new PastRebalance(cause, memberIds, rebalance.BeganMs, rebalance.EndedMs, rebalance.IsInterrupted, rebalance.Members);
    }

    private static IEnumerable<PastDeparture> Unsaid(Rebalance rebalance)
    {
        var said = Explain(rebalance).MemberIds;
        return rebalance.Gone.Where(one => !said.Contains(one.MemberId)).Select(one => new PastDeparture(one.MemberId, one.Cause, rebalance.BeganMs));
    }

    private void End(long nowMs, bool isInterrupted)
    {
        if (rebalances.First is { Value.EndedMs: null } last)
        {
            last.Value = last.Value with { EndedMs = nowMs, IsInterrupted = isInterrupted, Members = members.Count };
        }
    }

    /// <param name="Rejoined">The member whose request began it; null for none.</param>
    /// <param name="Gone">Some of those who went when it began.</param>
    private sealed record Rebalance(
        GroupType Type, MemberList Before, MemberList After, bool IsOfLoad, string? Rejoined, IReadOnlyList<Departure> Gone, long BeganMs,
        long? EndedMs, bool IsInterrupted, int Members)
    {
        public bool IsSteered { get; init; }
    }
}

using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>How a generation comes to be: members join until all are there or their time is up, the leader assigns, and each asks for its part.</summary>
internal sealed class GroupRebalance(
    ClassicGroup group, GroupSettings settings, MemberSessions sessions, MemberRequests requests, CoordinatorEffects<GroupRecord, GroupReply> effects)
{
    /// <summary>When joining ends for those who joined; MaxValue when no rebalance waits.</summary>
    private long joinDeadlineMs = long.MaxValue;

    /// <summary>When those of the generation who did not ask for their assignment are removed.</summary>
    private long syncDeadlineMs = long.MaxValue;

    private bool newMemberDuringInitialDelay;

    /// <summary>Joining waits for its whole delay, because the group was empty and more members are likely on their way.</summary>
    private bool isInitialDelay;

    private int initialDelayMs;
    private int initialRemainingMs;

    public long NextDeadlineMs => Math.Min(joinDeadlineMs, syncDeadlineMs);

    public void BeginIfPossible(long nowMs)
    {
        if (group.State is GroupState.Stable or GroupState.CompletingRebalance or GroupState.Empty)
        {
            Begin(nowMs);
        }
    }

    public void Begin(long nowMs)
    {
        if (group.State == GroupState.CompletingRebalance)
        {
            DropAssignments(CoordinatorError.RebalanceInProgress, nowMs);
        }

        syncDeadlineMs = long.MaxValue;
        isInitialDelay = group.State == GroupState.Empty && settings.InitialRebalanceDelayMs > 0;
        group.TransitionTo(GroupState.PreparingRebalance, nowMs);
        if (isInitialDelay)
        {
            newMemberDuringInitialDelay = false;
            initialDelayMs = settings.InitialRebalanceDelayMs;
            initialRemainingMs = Math.Max(group.RebalanceTimeoutMs - initialDelayMs, 0);
            SetJoinDeadline(nowMs + initialDelayMs);
        }
        else
        {
            SetJoinDeadline(nowMs + group.RebalanceTimeoutMs);
            TryCompleteJoin(nowMs);
        }
    }

    /// <summary>Somebody new is about to join.</summary>
    public void OnNewMember() => newMemberDuringInitialDelay |= group.State == GroupState.PreparingRebalance && group.Generation == 0;

    public void TryCompleteJoin(long nowMs)
    {
        if (group.State == GroupState.PreparingRebalance && !isInitialDelay && group.EverybodyJoined)
        {
            CompleteJoin(nowMs);
        }
    }

    /// <summary>A member has asked for its assignment.</summary>
    public void OnSync(GroupMember member)
    {
        group.PendingSync.Remove(member.MemberId);
        if (group.PendingSync.Count == 0)
        {
            syncDeadlineMs = long.MaxValue;
        }
    }

    /// <summary>The log has the assignments.</summary>
    public void TakeAssignments(GroupSnapshot snapshot, long nowMs)
    {
        foreach (var written in snapshot.Members)
        {
            group.Find(written.MemberId)!.Assignment = written.Assignment;
        }

        group.TransitionTo(GroupState.Stable, nowMs);
        foreach (var member in group.Members)
        {
            if (requests.AnswerSync(member, requests.Synced(member)))
            {
                sessions.HeardOf(member, nowMs);
            }
        }
    }

    public void DropAssignments(CoordinatorError error, long nowMs)
    {
        foreach (var member in group.Members)
        {
            member.Assignment = default;
            if (requests.AnswerSync(member, GroupReply.Sync.Failed(error)))
            {
                sessions.HeardOf(member, nowMs);
            }
        }
    }

    /// <summary>Ends what has lasted too long.</summary>
    public void Tick(long nowMs)
    {
        if (joinDeadlineMs <= nowMs)
        {
            JoinTimeIsUp(nowMs);
        }

        if (syncDeadlineMs <= nowMs)
        {
            SyncTimeIsUp(nowMs);
        }
    }

    /// <summary>Nothing more comes to be here.</summary>
    public void Abandon() => joinDeadlineMs = syncDeadlineMs = long.MaxValue;

    private void SetJoinDeadline(long deadlineMs)
    {
        joinDeadlineMs = deadlineMs;
        effects.WakeBy(deadlineMs);
    }

    private void JoinTimeIsUp(long nowMs)
    {
        if (isInitialDelay && newMemberDuringInitialDelay && initialRemainingMs > 0)
        {
            // Members keep arriving: wait once more, but never beyond the rebalance timeout.
            newMemberDuringInitialDelay = false;
            initialDelayMs = Math.Min(settings.InitialRebalanceDelayMs, initialRemainingMs);
            initialRemainingMs -= initialDelayMs;
            SetJoinDeadline(nowMs + initialDelayMs);
        }
        else
        {
            CompleteJoin(nowMs);
        }
    }

    /// <summary>Starts the generation with those who joined. Static members may still be away; they keep their place until their session ends.</summary>
    private void CompleteJoin(long nowMs)
    {
        isInitialDelay = false;
        foreach (var late in group.Members.Where(member => !member.IsStatic && member.AwaitingJoin is null).ToArray())
        {
            requests.Dismiss(late, RebalanceCause.MemberLate);
        }

        if (group.Count > 0 && !group.ElectLeaderAmongJoined())
        {
            // Only absent static members are left: wait until they come back or their sessions end.
            SetJoinDeadline(nowMs + group.RebalanceTimeoutMs);
            return;
        }

        joinDeadlineMs = long.MaxValue;
        group.StartGeneration(nowMs);
        if (group.State == GroupState.Empty)
        {
            // Failing to write it loses nothing: the members were gone before.
            effects.Write([new GroupRecord.Metadata(group.GroupId, group.Snapshot())], []);
            return;
        }

        foreach (var member in group.Members)
        {
            group.PendingSync.Add(member.MemberId);
            requests.AnswerJoin(member, requests.Joined(member));
            member.IsNew = false;
            member.EarlierGeneration = null;
            sessions.HeardOf(member, nowMs);
        }

        syncDeadlineMs = nowMs + group.RebalanceTimeoutMs;
        effects.WakeBy(syncDeadlineMs);
    }

    private void SyncTimeIsUp(long nowMs)
    {
        syncDeadlineMs = long.MaxValue;
        if (group.State is not (GroupState.CompletingRebalance or GroupState.Stable) || group.PendingSync.Count == 0)
        {
            return;
        }

        foreach (var memberId in group.PendingSync.ToArray())
        {
            if (group.Find(memberId) is { } member)
            {
                requests.Dismiss(member, RebalanceCause.MemberLate);
            }
        }

        Begin(nowMs);
    }
}

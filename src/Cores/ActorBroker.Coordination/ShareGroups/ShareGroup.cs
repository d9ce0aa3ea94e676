using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;
using ActorBroker.Model.Configs;

namespace ActorBroker.Coordination.ShareGroups;

/// <summary>
/// The members of a share group (KIP-932), and which partitions they read. A member has an assignment as soon as it is told of it: several may read one partition, so nobody has to let go before. Partitions are assigned when their
/// states have begun.
/// </summary>
internal sealed class ShareGroup(string groupId, ShareGroupSettings settings, ITopicCatalog topics, CoordinatorEffects<GroupRecord, GroupReply> effects)
    : HeartbeatGroup<ShareGroupLog>(groupId, ShareGroupLog.Empty, effects)
{
    private AddedPartitions added = new(topics);

    /// <summary>
    /// The state epoch of the first attempt to initialize each pending partition. Retries reuse it, because a late retry
    /// with a higher epoch would erase acknowledgements. The next coordinator's epoch is never lower, so it is not stored.
    /// </summary>
    private readonly Dictionary<TopicIdPartition, int> stateEpochs = [];

    /// <summary>The partitions whose states are being made, and when that is tried again.</summary>
    private PartitionSet beginning = PartitionSet.Empty;
    private long retryAtMs;

    /// <summary>Null while the group is being loaded.</summary>
    private long? lastMs;

    /// <summary>Null when it has to be computed anew.</summary>
    private GroupState? progress;

    public override GroupType Type => GroupType.Share;

    public override bool IsStored => !Log.IsEmpty;

    public override bool HasMembers => !Log.Members.IsEmpty;

    /// <summary>Where it is in its partitions is known without members, too.</summary>
    public override bool IsForgottenWhenEmpty => false;

    public override GroupState State => HasMembers ? GroupState.Stable : GroupState.Empty;

    public override GroupState Progress => progress ??= ShareGroupExplanation.ProgressOf(Log);

    public override int Epoch => Log.EpochOrFirst;

    public override MemberList Members => new(Log.Members.Count, Log.Members.Keys);

    public override string? Obstacle => ShareGroupExplanation.ObstacleOf(Log);

    private ShareGroupConfig Config => settings.ConfigOf(GroupId);

    public override IReadOnlyList<MemberExplanation> Explain() => ShareGroupExplanation.Of(Log, Deadlines, Config.SessionTimeoutMs);

    public override IReadOnlyList<GroupRecord> Tombstones()
    {
        var draft = new GroupDraft<ShareGroupLog>(Log);
        var changes = new ShareGroupChanges(GroupId, draft, topics);
        foreach (var memberId in Log.Members.Keys)
        {
            changes.Remove(memberId);
        }

        return [.. draft.Records, new ShareGroupRecord.States(GroupId, null), new ShareGroupRecord.TargetEpoch(GroupId, null), new ShareGroupRecord.Epoch(GroupId, null)];
    }

    /// <summary>Share groups have no offsets of the classic kind.</summary>
    public override CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs) => CoordinatorError.GroupIdNotFound;

    public override CoordinatorError CheckFetch(GroupRequest.FetchOffsets request) => CoordinatorError.None;

    public override bool IsSubscribed(string topic) => Log.Members.Values.Any(member => member.Topics.Contains(topic));

    public override void DropDeletedTopics(long nowMs) => On(new CheckDeletedTopics(), nowMs);

    public override IdleGroup? TryRest() =>
        base.TryRest() is not null && Log.States.Beginning.Count == 0 ? new IdleShareGroup(Log, added, topics) : null;

    public override void Restore(IdleGroup idle)
    {
        added = ((IdleShareGroup)idle).Added;
        base.Restore(idle);
    }

    protected override void OnApplied()
    {
        progress = null;
        foreach (var partition in stateEpochs.Keys)
        {
            if (!Log.States.Beginning.Contains(partition))
            {
                stateEpochs.Remove(partition);
            }
        }

        added.Observe(Log.States, isLoading: lastMs is null);
        if (lastMs is { } nowMs)
        {
            BeginStates(nowMs);
        }
    }

    protected override void ExpectHeartbeats(long nowMs)
    {
        lastMs = nowMs;
        foreach (var memberId in Log.Members.Keys)
        {
            if (!Deadlines.IsSet(memberId, MemberDuty.Heartbeat))
            {
                HeardOf(memberId, nowMs);
            }
        }
    }

    protected override GroupReply? AnswerFromLog(GroupRequest request) => request is not ShareGroupRequest.DescribeGroup ? null : new ShareGroupReply.DescribeGroup(CoordinatorError.None, new ShareGroupDescription(
        State, Log.EpochOrFirst, Log.TargetEpoch?.Value ?? 0,
        [.. Log.Members.Select(member => new DescribedShareMember(
            member.Key, Log.Assignments.GetValueOrDefault(member.Key)?.Epoch ?? 0, member.Value, Log.Assignments.GetValueOrDefault(member.Key)?.Partitions ?? PartitionSet.Empty))],
        ShareGroupChanges.WithoutDeletedTopics(Log.States, topics)));

    protected override GroupReply Decide(GroupDraft<ShareGroupLog> draft, GroupRequest request, long nowMs)
    {
        lastMs = nowMs;
        var changes = new ShareGroupChanges(GroupId, draft, topics);
        switch (request)
        {
            case ShareGroupRequest.MemberHeartbeat { MemberEpoch: MemberEpochs.Leave } leave:
                return Leave(leave, draft, changes);
            case ShareGroupRequest.MemberHeartbeat heartbeat:
                return Heartbeat(heartbeat, draft, changes, nowMs);
            case ShareGroupRequest.Begun begun:
                changes.Begun(begun.Partitions, begun.Names);
                return new ShareGroupReply.Done(CoordinatorError.None);
            case ShareGroupRequest.Ended ended:
                changes.Ended(ended.Topics);
                return new ShareGroupReply.Done(CoordinatorError.None);
            case ShareGroupRequest.Reset or ShareGroupRequest.EndStates when !draft.State.Members.IsEmpty:
                return ((ShareGroupRequest)request).Refuse(CoordinatorError.NonEmptyGroup);
            case ShareGroupRequest.Reset:
                changes.MoveOn();
                return new ShareGroupReply.States(CoordinatorError.None, draft.State.EpochOrFirst, PartitionSet.Empty);
            case ShareGroupRequest.EndStates end:
                return new ShareGroupReply.States(CoordinatorError.None, draft.State.EpochOrFirst, changes.End(end.Topics));
            case GroupRequest.Join:
                return GroupReply.Refuse(request, CoordinatorError.InconsistentGroupProtocol);
            default:
                return GroupReply.Refuse(request, CoordinatorError.UnknownMemberId);
        }
    }

    protected override void Decide(GroupDraft<ShareGroupLog> draft, ModernGroupEvent told, long nowMs)
    {
        if (told is ShareStatesBegun begun)
        {
            new ShareGroupChanges(GroupId, draft, topics).Begun(begun.Partitions, null);
        }
        else if (told is CheckDeletedTopics)
        {
            new ShareGroupChanges(GroupId, draft, topics).DropDeletedTopics();
        }
    }

    protected override void OnOverdue(GroupDraft<ShareGroupLog> draft, string memberId, MemberDuty duty, long nowMs)
    {
        if (draft.State.Members.ContainsKey(memberId))
        {
            var changes = new ShareGroupChanges(GroupId, draft, topics);
            draft.NoteGone(memberId, RebalanceCause.MemberSilent);
            changes.Remove(memberId);
            changes.FollowTopics(isChanged: true);
        }
    }

    private ShareGroupReply.MemberHeartbeat Leave(ShareGroupRequest.MemberHeartbeat leave, GroupDraft<ShareGroupLog> draft, ShareGroupChanges changes)
    {
        if (!draft.State.Members.ContainsKey(leave.MemberId))
        {
            return (ShareGroupReply.MemberHeartbeat)leave.Refuse(CoordinatorError.UnknownMemberId);
        }

        Deadlines.Clear(leave.MemberId, MemberDuty.Heartbeat);
        draft.NoteGone(leave.MemberId, RebalanceCause.MemberLeft);
        changes.Remove(leave.MemberId);
        changes.FollowTopics(isChanged: true);
        return new ShareGroupReply.MemberHeartbeat(CoordinatorError.None, MemberEpochs.Leave, Config.HeartbeatIntervalMs, null);
    }

    private ShareGroupReply.MemberHeartbeat Heartbeat(ShareGroupRequest.MemberHeartbeat heartbeat, GroupDraft<ShareGroupLog> draft, ShareGroupChanges changes, long nowMs)
    {
        var known = draft.State.Members.GetValueOrDefault(heartbeat.MemberId);
        if (Check(heartbeat, known, draft.State) is var error && error != CoordinatorError.None)
        {
            return (ShareGroupReply.MemberHeartbeat)heartbeat.Refuse(error);
        }

        var member = new ShareMember(
            heartbeat.RackId ?? known?.RackId, heartbeat.ClientId, heartbeat.ClientHost,
            heartbeat.Topics is { } names ? [.. names.Distinct().Order(StringComparer.Ordinal)] : known?.Topics ?? ImmutableArray<string>.Empty);
        if (!member.Equals(known))
        {
            draft.Add(new ShareGroupRecord.Member(GroupId, heartbeat.MemberId, member));
        }

        var config = Config;
        added.StopAwaiting(topic => config.HasExplicitStart || !IsSubscribed(topic));
        added.Await(config.HasExplicitStart ? [] : member.Topics);
        changes.FollowTopics(isChanged: known is null || !known.Topics.AsSpan().SequenceEqual(member.Topics.AsSpan()));
        changes.BeginStates();
        changes.Assign(config, nowMs);
        var isNews = changes.Reconcile(heartbeat.MemberId);
        HeardOf(heartbeat.MemberId, nowMs);
        BeginStates(nowMs);
        var assignment = draft.State.Assignments[heartbeat.MemberId];
        var pace = new HeartbeatPace(config.RebalanceHeartbeatIntervalMs, config.HeartbeatIntervalMs);
        return new ShareGroupReply.MemberHeartbeat(
            CoordinatorError.None, assignment.Epoch, pace.IntervalMs(heartbeat.MemberId, draft.State.TargetEpoch, draft.State.Members.Count, nowMs), isNews || heartbeat.Topics is not null || heartbeat.MemberEpoch != assignment.Epoch ? assignment.Partitions : null);
    }

    private CoordinatorError Check(ShareGroupRequest.MemberHeartbeat heartbeat, ShareMember? known, ShareGroupLog group)
    {
        if (heartbeat.MemberEpoch == MemberEpochs.Join)
        {
            return known is null && group.Members.Count >= settings.MaxSize ? CoordinatorError.GroupMaxSizeReached : CoordinatorError.None;
        }

        return known is null ? CoordinatorError.UnknownMemberId
            : group.Assignments.GetValueOrDefault(heartbeat.MemberId) is { } assignment ? MemberEpochs.Check(heartbeat.MemberEpoch, assignment.Epoch, assignment.PreviousEpoch, ownsWhatItMay: true)
            : CoordinatorError.None;
    }

    /// <summary>Has the states made that the log asks for, and tries those again that were not.</summary>
    private void BeginStates(long nowMs)
    {
        if (Log.Members.IsEmpty)
        {
            return;
        }

        var fresh = retryAtMs <= nowMs ? Log.States.Beginning : Log.States.Beginning.Except(beginning);
        beginning = Log.States.Beginning;
        if (fresh.Count > 0)
        {
            retryAtMs = nowMs + settings.InitializeRetryMs;
            foreach (var partition in fresh)
            {
                stateEpochs.TryAdd(partition, Log.EpochOrFirst);
            }

            foreach (var attempt in fresh.GroupBy(partition => stateEpochs[partition]))
            {
                var partitions = PartitionSet.Of(attempt);
                Effects.Start(new BeginShareStates(GroupId, attempt.Key, partitions) { Added = partitions.Where(added.Contains) });
            }
        }
    }

    private void HeardOf(string memberId, long nowMs) => Deadlines.Set(memberId, MemberDuty.Heartbeat, nowMs + Config.SessionTimeoutMs);

    private sealed record CheckDeletedTopics : ModernGroupEvent;

    private sealed record IdleShareGroup(ShareGroupLog Stored, AddedPartitions Added, ITopicCatalog Topics)
        : IdleGroup(GroupType.Share, Stored)
    {
        public override bool HasDeletedTopics => Stored.States.Names.Keys.Any(id => Topics.Find(id) is null && !Topics.CanReturn(id));

        public override int Bytes => 800 + (300 * Stored.States.Names.Count);
    }
}

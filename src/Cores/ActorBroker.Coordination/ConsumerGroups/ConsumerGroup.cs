using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// The members of a consumer group (KIP-848). Each heartbeat tells what a member has, and is answered with what it may have: the group's epoch moves when members or topics change, an assignor computes the
/// target of that epoch, and members reach it one by one.
/// </summary>
internal sealed class ConsumerGroup : HeartbeatGroup<ConsumerGroupLog>
{
    private readonly Func<ConsumerGroupSettings> settings;
    private readonly ITopicCatalog topics;
    private readonly AssignorFailures assignorFailures;
    private readonly TargetAssignments targets;
    private readonly MemberUpdates updates;
    private readonly Departures departures;
    private readonly ClassicMembers classicMembers;
    private readonly ExpressionResolving expressions;
    private readonly ConsumerOffsetRules offsets;

    public ConsumerGroup(
        string groupId, ITopicCatalog topics, IReadOnlyList<IGroupAssignor> assignors, Func<ConsumerGroupSettings> settings, CoordinatorEffects<GroupRecord, GroupReply> effects)
        : base(groupId, ConsumerGroupLog.Empty, effects)
    {
        this.settings = settings;
        assignorFailures = new AssignorFailures(effects);
        this.topics = topics;
        var withheld = new WithheldPartitions(() => Withheld(), topics);
        targets = new TargetAssignments(groupId, topics, assignors, Deadlines, assignorFailures, withheld);
        updates = new MemberUpdates(groupId, topics, targets, Deadlines, withheld);
        departures = new Departures(groupId, topics, updates);
        classicMembers = new ClassicMembers(topics, updates, departures, Deadlines);
        expressions = new ExpressionResolving(groupId, topics, effects);
        offsets = new ConsumerOffsetRules(topics);
    }

    public override GroupType Type => GroupType.Consumer;

    public override bool IsStored => !Log.IsEmpty;

    public override bool HasMembers => !Log.Members.IsEmpty;

    public override IReadOnlyDictionary<string, int>? LastEpochs => departures.LastEpochs;

    public override GroupState State => StateOf(Log);

    public override int Epoch => Log.Epoch;

    public override MemberList Members => new(Log.Members.Count, Log.Members.Keys);

    public override ISteerableMembers Steerable =>
        new ConsumerGroupSteering(Log, topics, Effects.InFlight.Any(static record => record is ModernGroupRecord));

    public override IReadOnlyList<MemberExplanation> Explain() => ConsumerGroupExplanation.Of(Log, Deadlines, settings().SessionTimeoutMs);

    public override IReadOnlyList<GroupRecord> Tombstones() => departures.Tombstones(Log);

    public override CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs) => offsets.CheckCommit(request, Log);

    public override CoordinatorError CheckFetch(GroupRequest.FetchOffsets request) => ConsumerOffsetRules.CheckFetch(request, Log);

    public override bool IsSubscribed(string topic) =>
        Log.NameReaders.ContainsKey(topic) || Log.ExpressionReaders.Keys.Any(expression => Log.Expressions.GetValueOrDefault(expression)?.Topics.Contains(topic) ?? false);

    internal override IEnumerable<string> CommittedTopics => Log.NameReaders.Keys.Concat(
        Log.Expressions.Where(one => Log.ExpressionReaders.ContainsKey(one.Key)).SelectMany(static one => one.Value.Topics));

    protected override GroupReply? AnswerFromLog(GroupRequest request) => request is DescribeConsumerGroup ? Describe() : null;

    protected override GroupReply Decide(GroupDraft<ConsumerGroupLog> draft, GroupRequest request, long nowMs) => request switch
    {
        ConsumerHeartbeat { MemberEpoch: < 0 } heartbeat => Leave(draft, heartbeat),
        ConsumerHeartbeat heartbeat => Heartbeat(draft, heartbeat, nowMs),
        GroupRequest.Join join => classicMembers.Join(draft, join, settings(), nowMs),
        GroupRequest.Sync sync => classicMembers.Sync(draft.State, sync, nowMs),
        GroupRequest.Heartbeat heartbeat => classicMembers.Heartbeat(draft.State, heartbeat, nowMs),
        GroupRequest.Leave leave => classicMembers.Leave(draft, leave, settings()),
        _ => throw new ArgumentOutOfRangeException(nameof(request), request, "Not a request to a consumer group."),
    };

    protected override void Decide(GroupDraft<ConsumerGroupLog> draft, ModernGroupEvent told, long nowMs)
    {
        if (told is ExpressionsResolved found && expressions.Take(draft, found, nowMs))
        {
            updates.RenewEpoch(draft, isDemanded: true);
        }
        else if (told is WithheldChanged && !draft.State.Members.IsEmpty)
        {
            // The heartbeats of classic members compute no target, and the others should not wait for the assignment interval.
            updates.RenewEpoch(draft, isDemanded: false);
            if (draft.State.TargetEpoch < draft.State.Epoch)
            {
                targets.TryRenew(draft, nowMs);
            }
        }
    }

    protected override void OnOverdue(GroupDraft<ConsumerGroupLog> draft, string memberId, MemberDuty duty, long nowMs)
    {
        if (!draft.State.Members.TryGetValue(memberId, out var member) || (duty == MemberDuty.Revoke && member.Current.State != MemberState.UnrevokedPartitions))
        {
            return;
        }

        departures.Remove(draft, [(member, duty == MemberDuty.Heartbeat ? RebalanceCause.MemberSilent : RebalanceCause.MemberLate)], settings());
    }

    protected override void ExpectHeartbeats(long nowMs)
    {
        foreach (var (memberId, member) in Log.Members)
        {
            if (!Deadlines.IsSet(memberId, MemberDuty.Heartbeat))
            {
                Deadlines.Set(memberId, MemberDuty.Heartbeat, nowMs + (member.Details.Classic?.SessionTimeoutMs ?? settings().SessionTimeoutMs));
            }

            if (member.Current.State == MemberState.UnrevokedPartitions && !Deadlines.IsSet(memberId, MemberDuty.Revoke))
            {
                Deadlines.Set(memberId, MemberDuty.Revoke, nowMs + member.Details.RebalanceTimeoutMs);
            }
        }
    }

    private ConsumerHeartbeatReply Heartbeat(GroupDraft<ConsumerGroupLog> draft, ConsumerHeartbeat request, long nowMs)
    {
        var now = settings();
        if (!draft.State.Members.ContainsKey(request.MemberId) && draft.State.Members.Count >= now.MaxSize && request.MemberEpoch == MemberEpochs.Join
            && (request.InstanceId is null || draft.State.StaticMember(request.InstanceId) is null))
        {
            return Refuse(CoordinatorError.GroupMaxSizeReached, $"The consumer group has reached its maximum capacity of {now.MaxSize} members.");
        }

        if (Find(draft.State, request, out var known) is { } refusal)
        {
            return refusal;
        }

        if (request.TopicExpression is { Length: > 0 } expression && !draft.State.ExpressionReaders.ContainsKey(expression) && TopicExpression.Parse(expression, out var problem) is null)
        {
            return Refuse(CoordinatorError.InvalidRegularExpression, $"SubscribedTopicRegex `{expression}` is not a valid regular expression: {problem}.");
        }

        var member = known is null ? new ConsumerMember(request.MemberId, MemberDetails.None, CurrentAssignment.None)
            : known.Id == request.MemberId ? known : departures.Replace(draft, known, request.MemberId);
        var before = member.Current.Assigned;
        if (updates.Take(draft, member, Updated(member.Details, request), request.Owned, now, nowMs) is not { } updated)
        {
            draft.TakeBack();
            return Refuse(CoordinatorError.UnknownServerError, assignorFailures.LastMessage);
        }

        member = updated;
        expressions.StartIfDue(draft.State, request.MayDescribe, now.ExpressionRefreshIntervalMs, nowMs);
        Deadlines.Set(member.Id, MemberDuty.Heartbeat, nowMs + now.SessionTimeoutMs);
        var isTold = request.MemberEpoch == MemberEpochs.Join || request.IsFull || !member.Current.Assigned.Equals(before);
        var assigned = isTold ? member.Current.Assigned : null;
        var comesAtOnce = assigned is not null && !assigned.Equals(request.Owned); // to say that it has done what this asks of it
        return new ConsumerHeartbeatReply(
            CoordinatorError.None, null, member.Id, member.Current.Epoch, comesAtOnce ? now.HeartbeatIntervalMs : now.Pace.IntervalMs(member.Id, draft.State.Target, draft.State.Members.Count, nowMs), assigned);
    }

    /// <summary>Who the client is.</summary>
    /// <param name="known">Null for a new member. One with another id is a static member whose place the client takes.</param>
    /// <returns>Null, or why it cannot be.</returns>
    private static ConsumerHeartbeatReply? Find(ConsumerGroupLog group, ConsumerHeartbeat request, out ConsumerMember? known)
    {
        var isJoining = request.MemberEpoch == MemberEpochs.Join;
        known = request.InstanceId is { } instance ? group.StaticMember(instance) : group.Members.GetValueOrDefault(request.MemberId);
        if (known is null)
        {
            return isJoining ? null : Refuse(CoordinatorError.UnknownMemberId, request.InstanceId is null
                ? $"Member {request.MemberId} is not a member of the group."
                : $"Instance id {request.InstanceId} is unknown.");
        }

        // A member may repeat its own join, for example after a lost response or after it was fenced.
        if (isJoining && known.Id != request.MemberId && known.Details.Classic is null && known.Current.Epoch != MemberEpochs.LeaveForAWhile)
        {
            return Refuse(CoordinatorError.UnreleasedInstanceId, $"Static member {request.MemberId} with instance id {request.InstanceId} cannot join the group because the instance id is owned by {known.Id} member.");
        }

        if (!isJoining && known.Id != request.MemberId)
        {
            return Refuse(CoordinatorError.FencedInstanceId, $"Static member {request.MemberId} with instance id {request.InstanceId} was fenced by member {known.Id}.");
        }

        var current = known.Current;
        var ownsWhatItMay = request.Owned is { } owned && owned.IsSubsetOf(current.Assigned);
        var isLost = current.State == MemberState.Unknown && request.Owned is not { Count: 0 };
        return isLost || MemberEpochs.Check(request.MemberEpoch, current.Epoch, current.PreviousEpoch, ownsWhatItMay) != CoordinatorError.None
            ? Refuse(CoordinatorError.FencedMemberEpoch,
                $"The consumer group member has epoch {current.Epoch}, but the request has epoch {request.MemberEpoch}. The member "
                + "must abandon all its partitions and rejoin.")
            : null;
    }

    private ConsumerHeartbeatReply Leave(GroupDraft<ConsumerGroupLog> draft, ConsumerHeartbeat request)
    {
        var member = request.InstanceId is { } instance ? draft.State.StaticMember(instance) : draft.State.Members.GetValueOrDefault(request.MemberId);
        if (member is null)
        {
            return Refuse(CoordinatorError.UnknownMemberId, $"Member {request.MemberId} is not a member of the group.");
        }

        if (member.Id != request.MemberId)
        {
            return Refuse(CoordinatorError.FencedInstanceId, $"Static member {request.MemberId} with instance id {request.InstanceId} was fenced by member {member.Id}.");
        }

        if (request.MemberEpoch == MemberEpochs.LeaveForAWhile)
        {
            draft.Add(new ConsumerGroupRecord.Current(GroupId, member.Id, member.Current with
            {
                Epoch = MemberEpochs.LeaveForAWhile,
                Revoking = PartitionSet.Empty,
                AssignedIn = member.Current.AssignedIn.SetItems(member.Current.Assigned.Select(static partition => KeyValuePair.Create(partition, 0))),
            }));
        }
        else
        {
            departures.Remove(draft, [(member, RebalanceCause.MemberLeft)], settings());
        }

        return new ConsumerHeartbeatReply(CoordinatorError.None, null, request.MemberId, request.MemberEpoch, 0, null);
    }

    private static MemberDetails Updated(MemberDetails known, ConsumerHeartbeat request) => new(
        request.InstanceId ?? known.InstanceId, request.RackId ?? known.RackId, request.ClientId, request.ClientHost,
        request.TopicNames is { } names ? MemberDetails.Sorted(names) : known.TopicNames, request.TopicExpression ?? known.TopicExpression,
        request.RebalanceTimeoutMs == -1 ? known.RebalanceTimeoutMs : request.RebalanceTimeoutMs, request.ServerAssignor ?? known.ServerAssignor, Classic: null);

    private static ConsumerHeartbeatReply Refuse(CoordinatorError error, string message) => ConsumerHeartbeatReply.Failed(error, message);

    private static GroupState StateOf(ConsumerGroupLog group) =>
        group.Members.IsEmpty ? GroupState.Empty
        : group.Epoch > group.TargetEpoch ? GroupState.Assigning
        : group.Settled.GetValueOrDefault(group.TargetEpoch) < group.Members.Count ? GroupState.Reconciling
        : GroupState.Stable;

    private DescribedConsumerGroup Describe() => new(CoordinatorError.None, State, Log.Epoch, Log.TargetEpoch, targets.AssignorOf(Log).Name,
        [.. Log.Members.Values.Select(member => new DescribedConsumer(
            member.Id, member.Current.Epoch, member.Details, member.Current.Assigned.Union(member.Current.Revoking), Log.TargetOf(member.Id)))]);
}

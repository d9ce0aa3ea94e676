using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>
/// The members of a streams group (KIP-1071): the instances of an application of Kafka Streams. The first one brings the topology. It is given out as tasks when all its topics are there; those that belong to the application are made by the broker.
/// </summary>
internal sealed class StreamsGroup(string groupId, ITopicCatalog topics, Func<StreamsGroupSettings> settings, CoordinatorEffects<GroupRecord, GroupReply> effects)
    : HeartbeatGroup<StreamsGroupLog>(groupId, StreamsGroupLog.Empty, effects)
{
    /// <summary>Stands for the group where a deadline is nobody's.</summary>
    private const string Everybody = "";

    private readonly AssignorFailures assignorFailures = new(effects);
    private readonly TopologyView topologies = new(topics);
    private readonly TaskOffsetReports reports = new();
    private readonly DescriptionBackoff descriptionBackoff = new();

    /// <summary>Grows when a member's endpoint changes, or the tasks of a member with an endpoint.</summary>
    private int endpointEpoch;

    /// <summary>Null when it has to be computed anew.</summary>
    private GroupState? state;

    /// <summary>The member that wanted all to stop; null when none did since the group had no members.</summary>
    private string? stoppedBy;

    public override GroupType Type => GroupType.Streams;

    public override bool IsStored => !Log.IsEmpty;

    public override bool HasMembers => !Log.Members.IsEmpty;

    public override int Epoch => Log.Epoch;

    public override MemberList Members => new(Log.Members.Count, Log.Members.Keys);

    public override GroupState State => state ??= Log.StateOfMembers;

    public override string? Obstacle => Log.Topology is { } topology ? topologies.Of(topology).Problem?.Detail : null;

    public override IReadOnlyList<MemberExplanation> Explain() => new StreamsGroupExplanation(Log, topologies.Topics, Deadlines, settings().SessionTimeoutMs).Members();

    public override IReadOnlyList<GroupRecord> Tombstones()
    {
        var draft = new GroupDraft<StreamsGroupLog>(Log);
        ChangesOf(draft).RemoveAll();
        return draft.Records;
    }

    public override CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs) => StreamsOffsetRules.CheckCommit(request, Log);

    public override CoordinatorError CheckFetch(GroupRequest.FetchOffsets request) => StreamsOffsetRules.CheckFetch(request, Log);

    public override bool IsSubscribed(string topic) => HasMembers && Log.Topology?.ReaderOf(topic) is not null;

    internal override IEnumerable<string> CommittedTopics => Log.Topology?.Subtopologies.SelectMany(static part => part.Sources) ?? [];

    protected override void OnApplied()
    {
        state = null;
        if (Log.Members.IsEmpty)
        {
            stoppedBy = null;
        }

        if (Log.IsEmpty)
        {
            descriptionBackoff.Reset();
        }
    }

    protected override GroupReply? AnswerFromLog(GroupRequest request) => request is DescribeStreamsGroup ? Describe() : null;

    protected override GroupReply Decide(GroupDraft<StreamsGroupLog> draft, GroupRequest request, long nowMs) => request switch
    {
        StreamsHeartbeat { MemberEpoch: MemberEpochs.Leave or MemberEpochs.LeaveForAWhile } heartbeat => Leave(draft, heartbeat),
        StreamsHeartbeat heartbeat => Heartbeat(draft, heartbeat, nowMs),
        UpdateTopologyDescription update => StoreDescription(draft, update),
        GroupRequest.Join => GroupReply.Refuse(request, CoordinatorError.InconsistentGroupProtocol),
        _ => GroupReply.Refuse(request, CoordinatorError.UnknownMemberId),
    };

    protected override void OnOverdue(GroupDraft<StreamsGroupLog> draft, string memberId, MemberDuty duty, long nowMs)
    {
        var group = draft.State;
        if (duty == MemberDuty.Gather)
        {
            if (group is { Members.IsEmpty: false, Topology: { } topology } && group.TargetEpoch < group.Epoch)
            {
                ChangesOf(draft).Assign(topology, settings(), nowMs);
            }
        }
        else if (group.Members.TryGetValue(memberId, out var member) && (duty != MemberDuty.Revoke || member.Current.State == StreamsMemberState.UnrevokedTasks))
        {
            draft.NoteGone(memberId, duty == MemberDuty.Heartbeat ? RebalanceCause.MemberSilent : RebalanceCause.MemberLate);
            ChangesOf(draft).Remove(memberId);
        }

        if (!draft.State.Members.ContainsKey(memberId))
        {
            reports.Remove(memberId);
        }
    }

    protected override void ExpectHeartbeats(long nowMs)
    {
        foreach (var (memberId, member) in Log.Members)
        {
            if (!Deadlines.IsSet(memberId, MemberDuty.Heartbeat))
            {
                Deadlines.Set(memberId, MemberDuty.Heartbeat, nowMs + settings().SessionTimeoutMs);
            }

            ExpectRevocation(member, nowMs);
        }
    }

    private static StreamsHeartbeatReply Refuse(CoordinatorError error, string message) => StreamsHeartbeatReply.Failed(error, message);

    private StreamsGroupChanges ChangesOf(GroupDraft<StreamsGroupLog> draft) => new(GroupId, draft, topologies, assignorFailures, reports);

    private TopologyDescriptionUpdated StoreDescription(GroupDraft<StreamsGroupLog> draft, UpdateTopologyDescription request)
    {
        var group = draft.State;
        if (!group.Members.ContainsKey(request.MemberId))
        {
            return new(CoordinatorError.UnknownMemberId, $"Member {request.MemberId} is not a member of group {GroupId}.");
        }

        if (request.TopologyEpoch != group.Topology?.Epoch)
        {
            return new(CoordinatorError.InvalidRequest,
                $"Topology epoch {request.TopologyEpoch} does not match the group's topology epoch {group.Topology?.Epoch}.");
        }

        if (!request.Description.AsSpan().SequenceEqual(group.Description))
        {
            draft.Add(new StreamsGroupRecord.Topology(GroupId, group.Topology) { Description = request.Description });
        }

        return new(CoordinatorError.None);
    }

    private StreamsHeartbeatReply Leave(GroupDraft<StreamsGroupLog> draft, StreamsHeartbeat request)
    {
        var member = draft.State.FindMember(request.MemberId, request.InstanceId);
        if (member?.Id != request.MemberId)
        {
            return StreamsRequestCheck.NotAMember(GroupId, member, request);
        }

        stoppedBy = request.IsShutdown ? member.Id : stoppedBy;
        Deadlines.Clear(member.Id, MemberDuty.Revoke);
        if (request.MemberEpoch == MemberEpochs.LeaveForAWhile)
        {
            ChangesOf(draft).Suspend(member);
        }
        else
        {
            Deadlines.Clear(member.Id, MemberDuty.Heartbeat);
            reports.Remove(member.Id);
            draft.NoteGone(member.Id, RebalanceCause.MemberLeft);
            ChangesOf(draft).Remove(member.Id);
        }

        return new StreamsHeartbeatReply(CoordinatorError.None, null, request.MemberEpoch, 0, null, [], 0, null, []);
    }

    private StreamsHeartbeatReply Heartbeat(GroupDraft<StreamsGroupLog> draft, StreamsHeartbeat request, long nowMs)
    {
        var (now, group) = (settings(), draft.State);
        var (known, isFirst) = (group.FindMember(request.MemberId, request.InstanceId), group.Members.IsEmpty);
        if (StreamsRequestCheck.Member(GroupId, group, known, request, now.MaxSize) is { } refusal)
        {
            return refusal;
        }

        var topology = group.Topology ?? request.Topology!;
        var configured = topologies.Of(topology);
        if (StreamsRequestCheck.Topology(group.Topology, configured, request) is { } misfit)
        {
            return misfit;
        }

        var changes = ChangesOf(draft);
        var details = Updated(known?.Details ?? StreamsMemberDetails.None, request);
        if (known is not null && request is { MemberEpoch: MemberEpochs.Join, InstanceId: not null })
        {
            reports.Remove(known.Id);
            changes.Replace(known, request.MemberId);
        }

        reports.Update(request, known?.Current.Assigned.Warmup ?? [], nowMs);
        changes.Take(request.MemberId, details, topology, now);
        changes.CheckWarmups(request.MemberId, now, nowMs);
        if (isFirst && now.InitialRebalanceDelayMs > 0 && !Deadlines.IsSet(Everybody, MemberDuty.Gather))
        {
            Deadlines.Set(Everybody, MemberDuty.Gather, nowMs + now.InitialRebalanceDelayMs);
        }

        var delay = DelayOf(draft.State, now, nowMs);
        if (delay is null && draft.State.TargetEpoch < draft.State.Epoch && changes.Assign(topology, now, nowMs) is { } failure)
        {
            draft.TakeBack();
            reports.Remove(request.MemberId);
            return Refuse(CoordinatorError.UnknownServerError, failure);
        }

        var isChanged = changes.Reconcile(request.MemberId, request.Owned, Deadlines.IsSet(Everybody, MemberDuty.Gather));
        var member = draft.State.Members[request.MemberId];
        Deadlines.Set(member.Id, MemberDuty.Heartbeat, nowMs + now.SessionTimeoutMs);
        ExpectRevocation(member, nowMs);
        stoppedBy = request.IsShutdown ? request.MemberId : stoppedBy;
        endpointEpoch += IsStored && (details.Endpoint != known?.Details.Endpoint || (isChanged && details.Endpoint is not null)) ? 1 : 0;

        // A member that is still in its previous epoch has lost a response, and with it any change to its tasks.
        isChanged |= request.MemberEpoch == MemberEpochs.Join
            || (request.MemberEpoch != known?.Current.Epoch && !member.Current.Assigned.Equals(request.Owned));
        return Accept(draft.State, request, now, delay, nowMs) with { Tasks = isChanged ? member.Current.Assigned : null };
    }

    private StreamsHeartbeatReply Accept(
        StreamsGroupLog group, StreamsHeartbeat request, StreamsGroupSettings now, StreamsStatus? delay, long nowMs)
    {
        var (member, topology, size) = (group.Members[request.MemberId], group.Topology!, group.Members.Count);
        var configured = topologies.Of(topology);
        var status = StatusOf(topology, member.Details, delay, configured).ToList();
        if (request.Version > 0 && now.RackTags.Where(tag => member.Details.TagValue(tag) is null).ToList() is [_, ..] missing)
        {
            status.Add(new StreamsStatus(StreamsStatusCode.MissingClientTags,
                $"Missing required client tags for rack-aware standby assignment: [{string.Join(", ", missing)}]. "
                + "Configure them via 'client.tag.<tagKey>' in your Streams config."));
        }

        var intervalMs = delay is null ? now.Pace.IntervalMs(member.Id, group.Target, size, nowMs) : now.Pace.WaitingMs(size);
        var knowsEndpoints = endpointEpoch == request.EndpointEpoch && (IsStored || member.Details.Endpoint is null);
        return new StreamsHeartbeatReply(
            CoordinatorError.None, null, member.Current.Epoch, intervalMs, null, status,
            endpointEpoch, knowsEndpoints ? null : EndpointsOf(group, topology), configured.MissingTopics)
        {
            TaskOffsetIntervalMs = reports.IntervalMsOf(member.Id, now),
            AcceptableRecoveryLag = now.AcceptableRecoveryLag,
            IsDescriptionRequired = request.Version > 0 && group.Description is null && member.Details.TopologyEpoch == topology.Epoch
                && descriptionBackoff.TryRequest(nowMs),
        };
    }

    private static StreamsMemberDetails Updated(StreamsMemberDetails known, StreamsHeartbeat request) => new(
        request.RackId ?? known.RackId, request.ClientId, request.ClientHost,
        request.RebalanceTimeoutMs == -1 ? known.RebalanceTimeoutMs : request.RebalanceTimeoutMs,
        request.Topology?.Epoch ?? known.TopologyEpoch, request.ProcessId ?? known.ProcessId,
        request.MemberEpoch == MemberEpochs.Join ? request.Endpoint : request.Endpoint ?? known.Endpoint, request.Tags ?? known.Tags)
    { InstanceId = request.InstanceId ?? known.InstanceId };

    /// <summary>Why there is no new target yet; null when one is due, or there is one.</summary>
    private StreamsStatus? DelayOf(StreamsGroupLog group, StreamsGroupSettings now, long nowMs) =>
        Deadlines.IsSet(Everybody, MemberDuty.Gather) ? new StreamsStatus(StreamsStatusCode.AssignmentDelayed, "Assignment delayed due to the configured initial rebalance delay.")
        : group.TargetEpoch < group.Epoch && group.Target is { } last && !AssignmentInterval.IsOver(last.ComputedAtMs, now.AssignmentIntervalMs, nowMs)
            ? new StreamsStatus(StreamsStatusCode.AssignmentDelayed, "Assignment delayed due to the configured assignment interval.")
        : null;

    private IEnumerable<StreamsStatus> StatusOf(StreamsTopology topology, StreamsMemberDetails details, StreamsStatus? delay, ConfiguredTopology configured)
    {
        if (details.TopologyEpoch < topology.Epoch)
        {
            yield return new StreamsStatus(StreamsStatusCode.StaleTopology, $"The member's topology epoch {details.TopologyEpoch} is behind the group's topology epoch {topology.Epoch}.");
        }

        if (delay is not null)
        {
            yield return delay;
        }

        if (configured.Problem is { } problem)
        {
            yield return problem;
        }

        if (stoppedBy is { } memberId)
        {
            yield return new StreamsStatus(StreamsStatusCode.ShutdownApplication, $"Streams group member {memberId} encountered a fatal error and requested a shutdown for the entire application.");
        }
    }

    private EndpointPartitions[] EndpointsOf(StreamsGroupLog group, StreamsTopology topology) =>
    [
        .. group.Members.Values.Where(static member => member.Details.Endpoint is not null).Select(member => new EndpointPartitions(
            member.Details.Endpoint!, topologies.PartitionsOf(topology, member.Current.Assigned.Active),
            topologies.PartitionsOf(topology, member.Current.Assigned.Standby.Union(member.Current.Assigned.Warmup)))),
    ];

    /// <summary>A member that does not give up its tasks in time is removed. The time begins when it is told.</summary>
    private void ExpectRevocation(StreamsMember member, long nowMs)
    {
        if (member.Current.State != StreamsMemberState.UnrevokedTasks)
        {
            Deadlines.Clear(member.Id, MemberDuty.Revoke);
        }
        else if (!Deadlines.IsSet(member.Id, MemberDuty.Revoke))
        {
            Deadlines.Set(member.Id, MemberDuty.Revoke, nowMs + member.Details.RebalanceTimeoutMs);
        }
    }

    private DescribedStreamsGroup Describe() => new(
        CoordinatorError.None, State, Log.Epoch, Log.TargetEpoch, Log.Topology is { } topology ? Decided(topology) : null,
        [.. Log.Members.Values.Select(Describe)])
    { Description = Log.Description };

    private DescribedStreamsMember Describe(StreamsMember member) =>
        new(member.Id, member.Current.Epoch, member.Details, member.Current.Assigned, Log.TargetOf(member.Id))
        {
            TaskOffsets = reports.OffsetsOf(member.Id),
            TaskEndOffsets = reports.EndOffsetsOf(member.Id),
        };

    private StreamsTopology Decided(StreamsTopology topology)
    {
        var counts = topologies.Of(topology).PartitionCounts;
        ValueList<StreamsTopic> Counted(ValueList<StreamsTopic> own) => [.. own.Select(topic => topic with { Partitions = counts.GetValueOrDefault(topic.Name, topic.Partitions) })];

        return topology with
        {
            Subtopologies = [.. topology.Subtopologies.Select(part => part with { ChangelogTopics = Counted(part.ChangelogTopics), RepartitionSources = Counted(part.RepartitionSources) })],
        };
    }
}

using ActorBroker.Coordination.Explanations;

namespace ActorBroker.Coordination.Groups;

/// <summary>The membership protocol of classic groups (Kafka's "classic" rebalance protocol): who is a member, and may say so.</summary>
internal sealed class GroupMembership
{
    private readonly ClassicGroup group;
    private readonly StoredGroup stored;
    private readonly GroupSettings settings;
    private readonly CoordinatorEffects<GroupRecord, GroupReply> effects;
    private readonly MemberSessions sessions;
    private readonly MemberRequests requests;
    private readonly GroupRebalance rebalance;
    private readonly GroupDepartures departures;
    private readonly StaticReplacements replacements;

    public GroupMembership(ClassicGroup group, StoredGroup stored, GroupSettings settings, CoordinatorEffects<GroupRecord, GroupReply> effects)
    {
        (this.group, this.stored, this.settings, this.effects) = (group, stored, settings, effects);
        sessions = new MemberSessions(group, effects);
        requests = new MemberRequests(group, effects);
        rebalance = new GroupRebalance(group, settings, sessions, requests, effects);
        departures = new GroupDepartures(group, effects);
        replacements = new StaticReplacements(group, stored, rebalance, sessions, requests, effects);
    }

    /// <summary>When members that have not done their part in a rebalance are removed; MaxValue when there is none.</summary>
    public long RebalanceDeadlineMs => rebalance.NextDeadlineMs;

    public void Heartbeat(GroupRequest.Heartbeat request, long nowMs)
    {
        var error = Validate(request.MemberId, request.GroupInstanceId, out var member);
        if (error == CoordinatorError.None && !group.IsCurrent(member!, request.GenerationId))
        {
            error = CoordinatorError.IllegalGeneration;
        }

        if (error == CoordinatorError.None)
        {
            HeardOf(member!, nowMs);
            member!.ConfirmedGeneration = request.GenerationId;
            if (group.State == GroupState.PreparingRebalance)
            {
                error = CoordinatorError.RebalanceInProgress;
            }
        }

        effects.Reply(request.Token, new GroupReply.Heartbeat(error));
    }

    /// <summary>Any sign of life: the session starts anew.</summary>
    public void HeardOf(GroupMember member, long nowMs) => sessions.HeardOf(member, nowMs);

    /// <summary>Whether the caller is the member that it says it is.</summary>
    public CoordinatorError Validate(string memberId, string? groupInstanceId, out GroupMember? member)
    {
        member = group.Find(memberId);
        if (groupInstanceId is not null)
        {
            var current = group.StaticMemberId(groupInstanceId);
            return current is null ? CoordinatorError.UnknownMemberId
                : current != memberId ? CoordinatorError.FencedInstanceId
                : CoordinatorError.None;
        }

        return member is null ? CoordinatorError.UnknownMemberId : CoordinatorError.None;
    }

    public void Join(GroupRequest.Join request, long nowMs)
    {
        request = WithDistinctProtocols(request);
        if (request.SessionTimeoutMs < settings.MinSessionTimeoutMs || request.SessionTimeoutMs > settings.MaxSessionTimeoutMs)
        {
            RefuseJoin(request, CoordinatorError.InvalidSessionTimeout);
        }
        else if (!HasRoomFor(request.MemberId))
        {
            if (group.Find(request.MemberId) is { } excess)
            {
                requests.Dismiss(excess, RebalanceCause.MemberRefused);
            }

            effects.Reply(request.Token, GroupReply.Join.Failed("", CoordinatorError.GroupMaxSizeReached));
        }
        else if (!group.CanServe(request.ProtocolType, request.Protocols))
        {
            RefuseJoin(request, CoordinatorError.InconsistentGroupProtocol);
        }
        else if (request.MemberId.Length == 0)
        {
            JoinFirst(request, nowMs);
        }
        else if (request.GroupInstanceId is null && group.PendingMembers.ContainsKey(request.MemberId))
        {
            AddAndRebalance(request, request.MemberId, nowMs);
        }
        else
        {
            JoinAgain(request, nowMs);
        }

        rebalance.TryCompleteJoin(nowMs);
    }

    public void Sync(GroupRequest.Sync request, long nowMs)
    {
        var error = ValidateSync(request, out var member);
        if (error != CoordinatorError.None)
        {
            effects.Reply(request.Token, GroupReply.Sync.Failed(error));
            return;
        }

        member!.ConfirmedGeneration = request.GenerationId;
        if (group.State == GroupState.Stable)
        {
            HeardOf(member!, nowMs);
            effects.Reply(request.Token, requests.Synced(member!));
        }
        else
        {
            requests.AnswerSync(member!, GroupReply.Sync.Failed(CoordinatorError.RebalanceInProgress));
            member!.AwaitingSync = request.Token;
            if (group.IsLeader(member) && !IsAssignmentInFlight() && !effects.InFlight.OfType<GroupRecord.Steering>().Any())
            {
                var assignments = ClassicSteering.Restrict(group, request.Assignments, stored.Withheld);
                effects.Write([new GroupRecord.Metadata(group.GroupId, group.Snapshot(assignments))], []);
            }
        }

        rebalance.OnSync(member!);
    }

    public void Leave(GroupRequest.Leave request, long nowMs)
    {
        var left = new LeftMember[request.Members.Count];
        for (var i = 0; i < left.Length; i++)
        {
            var identity = request.Members[i];
            left[i] = new LeftMember(identity.MemberId, identity.GroupInstanceId, Leave(request, identity, nowMs));
        }

        departures.Reply(request.Token, new GroupReply.Leave(CoordinatorError.None, left));
    }

    /// <summary>Everything whose time has come, then the next wake-up.</summary>
    public void Tick(long nowMs)
    {
        if (sessions.DropUnclaimed(nowMs))
        {
            rebalance.TryCompleteJoin(nowMs);
        }

        foreach (var member in group.Members.ToArray())
        {
            if (sessions.IsOver(member, nowMs) && group.Find(member.MemberId) == member)
            {
                Remove(member, RebalanceCause.MemberSilent, nowMs);
            }
        }

        departures.Persist();
        rebalance.Tick(nowMs);
        var next = Math.Min(rebalance.NextDeadlineMs, sessions.NextDeadlineMs);
        if (next != long.MaxValue)
        {
            effects.WakeBy(next);
        }
    }

    /// <summary>After a load: everybody has a whole session to be heard of, and goes on with the rebalance that the coordinator before had begun.</summary>
    /// <param name="generations">Those that members know of, where the group had another type until now.</param>
    public void Begin(long nowMs, IReadOnlyDictionary<string, int>? generations = null)
    {
        if (stored.Snapshot is { } snapshot)
        {
            group.Restore(snapshot);
        }

        foreach (var member in group.Members)
        {
            member.EarlierGeneration = generations is not null && generations.TryGetValue(member.MemberId, out var known) ? known : null;
            HeardOf(member, nowMs);
        }

        if (group.IsBetweenGenerations || group.Count > settings.MaxSize)
        {
            rebalance.Begin(nowMs);
        }
    }

    /// <summary>Starts a rebalance for a change of the withheld partitions, and returns the record that must be written with it.</summary>
    public IEnumerable<GroupRecord> BeginSteering(long nowMs)
    {
        if (group.State is GroupState.Stable or GroupState.CompletingRebalance)
        {
            rebalance.Begin(nowMs);
        }

        return group.SnapshotBetweenGenerations() is { Members.Count: > 0 } snapshot
            ? [new GroupRecord.Metadata(group.GroupId, snapshot)]
            : [];
    }

    /// <summary>Repeats a rebalance whose assignment was not accepted because a steering record was being written.</summary>
    public void EndSteering(long nowMs)
    {
        if (group is { State: GroupState.CompletingRebalance, LeaderId: { } leader } && group.Find(leader)!.AwaitingSync is not null
            && !IsAssignmentInFlight())
        {
            rebalance.Begin(nowMs);
        }
    }

    /// <summary>Answers everybody who waits, because the group moves away or ends.</summary>
    public void Abandon(CoordinatorError error)
    {
        foreach (var member in group.Members)
        {
            requests.AnswerJoin(member, GroupReply.Join.Failed(member.MemberId, error));
            requests.AnswerSync(member, GroupReply.Sync.Failed(error));
        }

        rebalance.Abandon();
    }

    /// <summary>The log has this of the group: who waited for it is told.</summary>
    public void OnWritten(GroupSnapshot snapshot, long nowMs)
    {
        if (departures.TryEnd(snapshot, WriteOutcome.Written) || !IsOfThisGeneration(snapshot))
        {
            return;
        }

        if (group.State == GroupState.CompletingRebalance)
        {
            rebalance.TakeAssignments(snapshot, nowMs);
        }
        else if (group.State == GroupState.Stable)
        {
            replacements.Confirm(snapshot, nowMs);
        }
    }

    /// <summary>The log will not have this of the group.</summary>
    public void OnNotWritten(GroupSnapshot snapshot, WriteOutcome outcome, long nowMs)
    {
        if (departures.TryEnd(snapshot, outcome) || !IsOfThisGeneration(snapshot))
        {
            return;
        }

        if (group.State == GroupState.CompletingRebalance)
        {
            rebalance.DropAssignments(outcome.ForMembers(), nowMs);
            rebalance.Begin(nowMs);
        }
        else if (group.State == GroupState.Stable)
        {
            replacements.Undo(snapshot, outcome, nowMs);
        }
    }

    /// <summary>Another member may have caused a new rebalance while the record was on its way to the log.</summary>
    private bool IsOfThisGeneration(GroupSnapshot snapshot) => snapshot.Leader is not null && snapshot.Generation == group.Generation;

    private static GroupRequest.Join WithDistinctProtocols(GroupRequest.Join request)
    {
        var names = new HashSet<string>();
        return request.Protocols.All(protocol => names.Add(protocol.Name))
            ? request
            : request with { Protocols = [.. request.Protocols.DistinctBy(protocol => protocol.Name)] };
    }

    private bool HasRoomFor(string memberId) => group.State switch
    {
        GroupState.PreparingRebalance =>
            group.Find(memberId) is { AwaitingJoin: not null } || group.AwaitingJoinCount < settings.MaxSize,
        GroupState.CompletingRebalance or GroupState.Stable => group.Find(memberId) is not null || group.Count < settings.MaxSize,
        _ => true,
    };

    private void JoinFirst(GroupRequest.Join request, long nowMs)
    {
        var newMemberId = ClassicMemberId.Create(request);
        if (request.GroupInstanceId is { } instance && group.StaticMemberId(instance) is { } oldMemberId)
        {
            replacements.Replace(request, group.Find(oldMemberId)!, newMemberId, nowMs);
        }
        else if (request.GroupInstanceId is null && request.RequireKnownMemberId)
        {
            sessions.Reserve(newMemberId, nowMs + request.SessionTimeoutMs);
            effects.Reply(request.Token, GroupReply.Join.Failed(newMemberId, CoordinatorError.MemberIdRequired));
        }
        else
        {
            AddAndRebalance(request, newMemberId, nowMs);
        }
    }

    private void JoinAgain(GroupRequest.Join request, long nowMs)
    {
        var error = Validate(request.MemberId, request.GroupInstanceId, out var member);
        if (error != CoordinatorError.None)
        {
            RefuseJoin(request, error);
            return;
        }

        // The same generation again is enough for a member that did not hear our first answer; the leader of a stable
        // group joins again exactly because it wants a rebalance (its topics changed).
        var wantsRebalance = group.State switch
        {
            GroupState.CompletingRebalance => !member!.Offers(request.Protocols),
            GroupState.Stable => group.IsLeader(member!) || !member!.Offers(request.Protocols),
            _ => true,
        };
        if (!wantsRebalance)
        {
            effects.Reply(request.Token, requests.Joined(member!));
            return;
        }

        requests.AwaitJoin(member!, request);
        rebalance.BeginIfPossible(nowMs);
    }

    private void AddAndRebalance(GroupRequest.Join request, string memberId, long nowMs)
    {
        var member = new GroupMember(memberId, request.GroupInstanceId, request.ClientId, request.ClientHost)
        {
            SessionTimeoutMs = request.SessionTimeoutMs,
            RebalanceTimeoutMs = request.RebalanceTimeoutMs,
            Protocols = request.Protocols,
            IsNew = true,
            AwaitingJoin = request.Token,
        };
        sessions.EndAt(member, nowMs + settings.NewMemberJoinTimeoutMs);
        rebalance.OnNewMember();
        group.Add(member, request.ProtocolType);
        rebalance.BeginIfPossible(nowMs);
    }

    private void RefuseJoin(GroupRequest.Join request, CoordinatorError error) =>
        effects.Reply(request.Token, GroupReply.Join.Failed(request.MemberId, error));

    private CoordinatorError ValidateSync(GroupRequest.Sync request, out GroupMember? member)
    {
        var error = Validate(request.MemberId, request.GroupInstanceId, out member);
        if (error != CoordinatorError.None)
        {
            return error;
        }

        if (!group.IsCurrent(member!, request.GenerationId))
        {
            return CoordinatorError.IllegalGeneration;
        }

        if ((request.ProtocolType is not null && request.ProtocolType != group.ProtocolType)
            || (request.ProtocolName is not null && request.ProtocolName != group.Protocol))
        {
            return CoordinatorError.InconsistentGroupProtocol;
        }

        return group.State == GroupState.PreparingRebalance ? CoordinatorError.RebalanceInProgress : CoordinatorError.None;
    }

    /// <summary>A leader that asks again has assigned already: one generation has one assignment.</summary>
    private bool IsAssignmentInFlight() =>
        effects.InFlight.Any(record => record is GroupRecord.Metadata { Snapshot: { Leader: not null } snapshot } && snapshot.Generation == group.Generation);

    private CoordinatorError Leave(GroupRequest.Leave request, MemberIdentity identity, long nowMs)
    {
        // An administrator removes a static member by its identity alone (KIP-345).
        var memberId = identity.MemberId.Length == 0 && identity.GroupInstanceId is { } instance
            ? group.StaticMemberId(instance) ?? ""
            : identity.MemberId;
        if (identity.GroupInstanceId is null && group.PendingMembers.Remove(memberId))
        {
            rebalance.TryCompleteJoin(nowMs);
            return CoordinatorError.None;
        }

        var error = Validate(memberId, identity.GroupInstanceId, out var member);
        if (error == CoordinatorError.None)
        {
            Remove(member!, request.CauseFor(member!.ClientId, member.ClientHost), nowMs);
        }

        return error;
    }

    /// <summary>Removes a member and lets the others rebalance.</summary>
    private void Remove(GroupMember member, RebalanceCause cause, long nowMs)
    {
        departures.Add(member);
        requests.Dismiss(member, cause);
        if (group.State is GroupState.Stable or GroupState.CompletingRebalance)
        {
            rebalance.Begin(nowMs);
        }
        else
        {
            rebalance.TryCompleteJoin(nowMs);
        }
    }
}

using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Explanations;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordination.ModernGroups;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>
/// Members of a consumer group that still speak the classic protocol, while the group moves from the one to the other. The coordinator assigns to them as to all others; their generation is their member epoch, and
/// none of them leads.
/// </summary>
internal sealed class ClassicMembers(ITopicCatalog topics, MemberUpdates updates, Departures departures, MemberDeadlines deadlines)
{
    public GroupReply.Join Join(GroupDraft<ConsumerGroupLog> draft, GroupRequest.Join request, ConsumerGroupSettings settings, long nowMs)
    {
        var group = draft.State;
        var error = Check(group, request, settings, out var subscription);
        var memberId = request.MemberId.Length > 0 ? request.MemberId : ClassicMemberId.Create(request);
        if (error == CoordinatorError.None && request is { MemberId.Length: 0, GroupInstanceId: null, RequireKnownMemberId: true })
        {
            error = CoordinatorError.MemberIdRequired;
        }

        var known = request.GroupInstanceId is { } instance ? group.StaticMember(instance) : group.Members.GetValueOrDefault(memberId);
        if (error == CoordinatorError.None && request.MemberId.Length > 0 && known is not null && known.Id != request.MemberId)
        {
            error = CoordinatorError.FencedInstanceId;
        }

        if (error != CoordinatorError.None)
        {
            return GroupReply.Join.Failed(error == CoordinatorError.MemberIdRequired ? memberId : request.MemberId, error);
        }

        var member = known is null ? new ConsumerMember(memberId, MemberDetails.None, CurrentAssignment.None)
            : known.Id == memberId ? known : departures.Replace(draft, known, memberId);
        var details = new MemberDetails(
            request.GroupInstanceId, subscription!.RackId ?? member.Details.RackId, request.ClientId, request.ClientHost, MemberDetails.Sorted(subscription.Topics), TopicExpression: null,
            request.RebalanceTimeoutMs, ServerAssignor: null, new ClassicMember(request.SessionTimeoutMs, [.. request.Protocols]));
        if (updates.Take(draft, member, details, ToIds(subscription.Owned), settings, nowMs) is not { } updated)
        {
            draft.TakeBack();
            return GroupReply.Join.Failed(request.MemberId, CoordinatorError.UnknownServerError);
        }

        deadlines.Clear(memberId, MemberDuty.Rejoin);
        deadlines.Set(memberId, MemberDuty.Heartbeat, nowMs + request.SessionTimeoutMs);
        deadlines.Set(memberId, MemberDuty.Sync, nowMs + request.RebalanceTimeoutMs);
        if (known is { Details.Classic: null })
        {
            // It may have been the last one that spoke the new protocol.
            departures.TryDowngrade(draft, settings);
        }

        return new GroupReply.Join(
            CoordinatorError.None, memberId, updated.Current.Epoch, ClassicGroup.ConsumerProtocolType, request.Protocols[0].Name, LeaderId: "", SkipAssignment: false, Members: []);
    }

    public GroupReply.Sync Sync(ConsumerGroupLog group, GroupRequest.Sync request, long nowMs)
    {
        var error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out var member);
        if (error == CoordinatorError.None && ((request.ProtocolType ?? ClassicGroup.ConsumerProtocolType) != ClassicGroup.ConsumerProtocolType
            || (request.ProtocolName is { } name && name != member!.Details.Classic!.Protocols[0].Name)))
        {
            error = CoordinatorError.InconsistentGroupProtocol;
        }

        if (error == CoordinatorError.None && member!.Current.Epoch < group.TargetEpoch)
        {
            ExpectRejoin(member, nowMs);
            error = CoordinatorError.RebalanceInProgress;
        }

        if (error != CoordinatorError.None)
        {
            return GroupReply.Sync.Failed(error);
        }

        deadlines.Clear(member!.Id, MemberDuty.Sync);
        HeardOf(member, nowMs);
        return new GroupReply.Sync(CoordinatorError.None, ClassicGroup.ConsumerProtocolType, member.Details.Classic!.Protocols[0].Name, departures.AssignmentOf(member));
    }

    public GroupReply.Heartbeat Heartbeat(ConsumerGroupLog group, GroupRequest.Heartbeat request, long nowMs)
    {
        var error = Find(group, request.MemberId, request.GroupInstanceId, request.GenerationId, out var member);
        if (error != CoordinatorError.None)
        {
            return new GroupReply.Heartbeat(error);
        }

        HeardOf(member!, nowMs);
        if (MustRejoin(group, member!))
        {
            ExpectRejoin(member!, nowMs);
            error = CoordinatorError.RebalanceInProgress;
        }

        return new GroupReply.Heartbeat(error);
    }

    public GroupReply.Leave Leave(GroupDraft<ConsumerGroupLog> draft, GroupRequest.Leave request, ConsumerGroupSettings settings)
    {
        var leaving = new List<(ConsumerMember Member, RebalanceCause Cause)>();
        var left = new LeftMember[request.Members.Count];
        for (var i = 0; i < left.Length; i++)
        {
            var (memberId, instance) = request.Members[i];
            var error = FindLeaving(draft.State, memberId, instance, out var member);
            if (error == CoordinatorError.None && !leaving.Exists(one => one.Member == member))
            {
                leaving.Add((member!, member!.Details.Classic is null ? RebalanceCause.MemberRemoved : request.CauseFor(member.Details.ClientId, member.Details.ClientHost)));
            }

            left[i] = new LeftMember(memberId, instance, error);
        }

        if (leaving.Count > 0)
        {
            departures.Remove(draft, leaving, settings);
        }

        return new GroupReply.Leave(CoordinatorError.None, left);
    }

    private static CoordinatorError Check(ConsumerGroupLog group, GroupRequest.Join request, ConsumerGroupSettings settings, out ConsumerSubscription? subscription)
    {
        subscription = null;
        if (settings.Migration == MigrationPolicy.Disabled)
        {
            return CoordinatorError.InconsistentGroupProtocol;
        }

        var isKnown = group.Members.ContainsKey(request.MemberId) || (request.GroupInstanceId is { } instance && group.StaticMember(instance) is not null);
        if (!isKnown && group.Members.Count >= settings.MaxSize)
        {
            return CoordinatorError.GroupMaxSizeReached;
        }

        // All have to have a protocol in common, or the group could not become a classic one again.
        var others = group.Members.Values.Where(member => member.Id != request.MemberId).Select(static member => member.Details.Classic).OfType<ClassicMember>();
        var isSupported = request.ProtocolType == ClassicGroup.ConsumerProtocolType && ClassicMember.CommonProtocols([.. others, new ClassicMember(0, [.. request.Protocols])]).Any();
        subscription = isSupported ? ConsumerSubscription.Read(request.Protocols[0].Metadata.Span) : null;
        return subscription is null ? CoordinatorError.InconsistentGroupProtocol : CoordinatorError.None;
    }

    private static CoordinatorError Find(ConsumerGroupLog group, string memberId, string? instanceId, int generation, out ConsumerMember? member)
    {
        member = instanceId is null ? group.Members.GetValueOrDefault(memberId) : group.StaticMember(instanceId);
        return member?.Details.Classic is null ? CoordinatorError.UnknownMemberId
            : member.Id != memberId ? CoordinatorError.FencedInstanceId
            : member.Current.Epoch != generation ? CoordinatorError.IllegalGeneration
            : CoordinatorError.None;
    }

    /// <summary>An administrator removes members whatever they speak, static ones by their identity alone (KIP-345).</summary>
    private static CoordinatorError FindLeaving(ConsumerGroupLog group, string memberId, string? instanceId, out ConsumerMember? member)
    {
        member = instanceId is null ? group.Members.GetValueOrDefault(memberId) : group.StaticMember(instanceId);
        return member is null ? CoordinatorError.UnknownMemberId
            : memberId.Length > 0 && member.Id != memberId ? CoordinatorError.FencedInstanceId
            : CoordinatorError.None;
    }

    /// <summary>There is a newer target, or something to give up, or what it waited for is free.</summary>
    private static bool MustRejoin(ConsumerGroupLog group, ConsumerMember member) =>
        member.Current.Epoch < group.TargetEpoch || member.Current.State == MemberState.UnrevokedPartitions
        || (member.Current.State == MemberState.UnreleasedPartitions
            && !group.TargetOf(member.Id).Except(member.Current.Assigned).Any(partition => group.Owners.TryGetValue(partition, out var owner) && owner != member.Id));

    private void ExpectRejoin(ConsumerMember member, long nowMs)
    {
        if (!deadlines.IsSet(member.Id, MemberDuty.Rejoin))
        {
            deadlines.Set(member.Id, MemberDuty.Rejoin, nowMs + member.Details.RebalanceTimeoutMs);
        }
    }

    private void HeardOf(ConsumerMember member, long nowMs) => deadlines.Set(member.Id, MemberDuty.Heartbeat, nowMs + member.Details.Classic!.SessionTimeoutMs);

    private PartitionSet ToIds(IEnumerable<TopicPartition> partitions) => PartitionSet.Of(
        partitions.Select(partition => (topics.Find(partition.Topic)?.Id, partition.Partition)).Where(static partition => partition.Id is not null)
            .Select(static partition => new TopicIdPartition(partition.Id!.Value, partition.Partition)));
}

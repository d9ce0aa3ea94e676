using ActorBroker.Coordination.ModernGroups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Why a heartbeat is refused, in Kafka's words.</summary>
internal static class StreamsRequestCheck
{
    /// <summary>Whether the client may go on as the member that it says it is.</summary>
    /// <param name="known">Null when there is no such member.</param>
    /// <returns>Null when it may.</returns>
    public static StreamsHeartbeatReply? Member(string groupId, StreamsGroupLog group, StreamsMember? known, StreamsHeartbeat request, int maxSize)
    {
        if (request.MemberEpoch == MemberEpochs.Join)
        {
            if (request.InstanceId is not null && known is { Current.Epoch: not MemberEpochs.LeaveForAWhile })
            {
                return Refuse(CoordinatorError.UnreleasedInstanceId, $"Static member {request.MemberId} with instance id "
                    + $"{request.InstanceId} cannot join the group because the instance id is owned by {known.Id} member.");
            }

            return known is not null || group.Members.ContainsKey(request.MemberId) || group.Members.Count < maxSize
                ? null
                : Refuse(CoordinatorError.GroupMaxSizeReached, $"The streams group has reached its maximum capacity of {maxSize} members.");
        }

        if (known?.Id != request.MemberId)
        {
            return NotAMember(groupId, known, request);
        }

        var current = known.Current;
        if (current.State == StreamsMemberState.Unknown && request.Owned is not { IsEmpty: true })
        {
            return Refuse(CoordinatorError.FencedMemberEpoch, "The streams group member is in a unknown state. The member must abandon all its tasks and rejoin.");
        }

        // The lost response may have changed the role of a standby or warm-up task.
        var ownsOnlyAssigned = request.Owned is { } owned && (owned.IsSubsetOf(current.Assigned)
            || (owned.Active.IsSubsetOf(current.Assigned.Active) && !owned.All.Except(current.Assigned.All).Any()));
        var error = MemberEpochs.Check(request.MemberEpoch, current.Epoch, current.PreviousEpoch, ownsOnlyAssigned);
        return error == CoordinatorError.None ? null : Refuse(error,
            $"The streams group member has a {(request.MemberEpoch > current.Epoch ? "greater" : "smaller")} member epoch ({request.MemberEpoch}) than the one known by the group coordinator ({current.Epoch}). "
            + "The member must abandon all its partitions and rejoin.");
    }

    /// <summary>Returns the rejection of a sender that is not a member.</summary>
    /// <param name="holder">The member that has the sender's instance id, if any.</param>
    public static StreamsHeartbeatReply NotAMember(string groupId, StreamsMember? holder, StreamsHeartbeat request) => holder is null
        ? Refuse(CoordinatorError.UnknownMemberId, request.InstanceId is null
            ? $"Member {request.MemberId} is not a member of group {groupId}."
            : $"Instance id {request.InstanceId} is unknown.")
        : Refuse(CoordinatorError.FencedInstanceId,
            $"Static member {request.MemberId} with instance id {request.InstanceId} was fenced by member {holder.Id}.");

    /// <summary>Whether the topology can be run, is the group's, and has the tasks that the member owns.</summary>
    /// <param name="ofGroup">Null when the member brings the first one.</param>
    /// <returns>Null when all is well.</returns>
    public static StreamsHeartbeatReply? Topology(StreamsTopology? ofGroup, ConfiguredTopology configured, StreamsHeartbeat request)
    {
        if (ofGroup is not null && request.Topology is { } brought && brought.Epoch >= ofGroup.Epoch && brought != ofGroup)
        {
            return Refuse(CoordinatorError.InvalidRequest, "Topology updates are not supported yet.");
        }

        if (configured.Fault is { } fault)
        {
            return Refuse(CoordinatorError.StreamsInvalidTopology, fault);
        }

        foreach (var task in configured.IsReady && request.Owned is { } owned ? owned.All : [])
        {
            if (!configured.TaskCounts.TryGetValue(task.Subtopology, out var count))
            {
                return Refuse(CoordinatorError.InvalidRequest, $"Subtopology {task.Subtopology} does not exist in the topology.");
            }

            if (task.Partition < 0 || task.Partition >= count)
            {
                return Refuse(CoordinatorError.InvalidRequest, $"Task {task.Partition} for subtopology {task.Subtopology} is invalid. Number of tasks for this subtopology: {count}");
            }
        }

        return null;
    }

    private static StreamsHeartbeatReply Refuse(CoordinatorError error, string message) => StreamsHeartbeatReply.Failed(error, message);
}

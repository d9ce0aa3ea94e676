namespace ActorBroker.Coordination.Groups;

/// <summary>A generation commits while it lasts; without members anybody may.</summary>
internal sealed class ClassicOffsetRules(ClassicGroup group, GroupMembership membership) : IOffsetRules
{
    public bool MayDeleteOffsets => group.State == GroupState.Empty || group.IsConsumerGroup;

    public CoordinatorError CheckCommit(GroupRequest.CommitOffsets request, long nowMs)
    {
        var isNobody = request.GenerationId < 0 && request.MemberId.Length == 0 && request.GroupInstanceId is null;
        if ((request.GenerationId < 0 && group.State == GroupState.Empty) || (request.Transaction is not null && isNobody))
        {
            // A simple consumer, which assigns itself, a tool that resets offsets, or a producer that does not know the group's members.
            return CoordinatorError.None;
        }

        if (isNobody)
        {
            return CoordinatorError.UnknownMemberId;
        }

        var error = membership.Validate(request.MemberId, request.GroupInstanceId, out var member);
        if (error != CoordinatorError.None)
        {
            return error;
        }

        if (!group.IsCurrent(member!, request.GenerationId))
        {
            return CoordinatorError.IllegalGeneration;
        }

        // While members join, the previous generation may still save its work; once the new one has begun, it must sync first.
        if (group.State == GroupState.CompletingRebalance && request.Transaction is null)
        {
            return CoordinatorError.RebalanceInProgress;
        }

        membership.HeardOf(member!, nowMs);
        return CoordinatorError.None;
    }

    /// <summary>Whoever asks: members of a classic group tell neither their id nor their generation.</summary>
    public CoordinatorError CheckFetch(GroupRequest.FetchOffsets request) => CoordinatorError.None;

    /// <summary>A consumer group whose subscriptions cannot be read counts as reading everything.</summary>
    public bool IsSubscribed(string topic) => group.State != GroupState.Empty && (group.Topics?.Contains(topic) ?? group.IsConsumerGroup);

    public long? RetentionStartMs(string topic, CommittedOffset offset)
    {
        if (group.ProtocolType is null)
        {
            return offset.CommitTimestampMs;
        }

        return group.State switch
        {
            // The group's members left then; each offset could have been needed until that moment.
            GroupState.Empty => group.StateTimestampMs >= 0 ? group.StateTimestampMs : offset.CommitTimestampMs,
            GroupState.Stable when group.Topics is { } topics && !topics.Contains(topic) => offset.CommitTimestampMs,
            _ => null,
        };
    }
}

using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.ConsumerGroups;

/// <summary>A member of a consumer group is alive, and says what it has; it is told what it may have. It also joins and leaves by this (KIP-848).</summary>
/// <param name="MemberEpoch">0 to join, -1 to leave, -2 to leave for a while.</param>
/// <param name="RebalanceTimeoutMs">-1 when unchanged.</param>
/// <param name="TopicNames">Null when unchanged.</param>
/// <param name="TopicExpression">A regular expression; null when unchanged, empty for none any more.</param>
/// <param name="ServerAssignor">Null when unchanged.</param>
/// <param name="Owned">Null when unchanged.</param>
/// <param name="MayDescribe">Which topics the client may see, by name; null for all.</param>
public sealed record ConsumerHeartbeat(
    RequestToken Token,
    string MemberId,
    int MemberEpoch,
    string? InstanceId,
    string? RackId,
    string ClientId,
    string ClientHost,
    int RebalanceTimeoutMs,
    IReadOnlyList<string>? TopicNames,
    string? TopicExpression,
    string? ServerAssignor,
    PartitionSet? Owned,
    Func<string, bool>? MayDescribe = null) : ModernGroupRequest(Token, GroupType.Consumer)
{
    public override bool CreatesGroup => MemberEpoch == 0;

    /// <summary>The member tells all that it can: after an error or a new connection, when it may not know what it was assigned.</summary>
    public bool IsFull => RebalanceTimeoutMs != -1 && (TopicNames is not null || TopicExpression is not null) && Owned is not null;

    public override ConsumerHeartbeatReply Refuse(CoordinatorError error) => ConsumerHeartbeatReply.Failed(error, null);
}

/// <param name="Assignment">All that the member may own now; null when that is unchanged.</param>
public sealed record ConsumerHeartbeatReply(CoordinatorError Error, string? Message, string? MemberId, int MemberEpoch, int HeartbeatIntervalMs, PartitionSet? Assignment)
    : ModernGroupReply(Error, Message)
{
    public static ConsumerHeartbeatReply Failed(CoordinatorError error, string? message) => new(error, message, null, 0, 0, null);

    public override ConsumerHeartbeatReply Refuse(CoordinatorError error) => Failed(error, null);
}

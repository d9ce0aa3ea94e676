using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.Groups;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>A member of a streams group is alive, and says what it has; it is told what it may have. It also joins and leaves by this (KIP-1071).</summary>
/// <param name="MemberEpoch">0 to join, -1 to leave, -2 for the temporary leave of a static member.</param>
/// <param name="EndpointEpoch">Of the endpoints that the member knows; -1 for none.</param>
/// <param name="RebalanceTimeoutMs">-1 when unchanged.</param>
/// <param name="Topology">Of who joins; null for all others.</param>
/// <param name="Owned">Null when unchanged.</param>
/// <param name="ProcessId">Null when unchanged, as are rack, endpoint and tags.</param>
/// <param name="IsShutdown">The member wants all of them to stop.</param>
public sealed record StreamsHeartbeat(
    RequestToken Token,
    string MemberId,
    int MemberEpoch,
    int EndpointEpoch,
    string ClientId,
    string ClientHost,
    string? RackId,
    int RebalanceTimeoutMs,
    StreamsTopology? Topology,
    StreamsTasks? Owned,
    string? ProcessId,
    StreamsEndpoint? Endpoint,
    ValueList<KeyValuePair<string, string>>? Tags,
    bool IsShutdown) : ModernGroupRequest(Token, GroupType.Streams)
{
    /// <summary>Gets the instance id of a static member.</summary>
    internal string? InstanceId { get; init; }

    /// <summary>Gets the API version. Version 1 adds topology descriptions, the recovery lag and the status for missing tags.</summary>
    internal int Version { get; init; }

    /// <summary>Gets the sum of the changelog offsets of each task with local state; null when unchanged.</summary>
    internal IReadOnlyDictionary<TaskId, long>? TaskOffsets { get; init; }

    /// <summary>Gets the sum of the changelog end offsets of each task that is being restored; null when unchanged.</summary>
    internal IReadOnlyDictionary<TaskId, long>? TaskEndOffsets { get; init; }

    public override bool CreatesGroup => MemberEpoch == 0;

    public override StreamsHeartbeatReply Refuse(CoordinatorError error) => StreamsHeartbeatReply.Failed(error, null);
}

/// <param name="Tasks">All that the member may own now; null when that is unchanged.</param>
/// <param name="EndpointEpoch">Grows when the tasks of a member with an endpoint change.</param>
/// <param name="Endpoints">Null when the member knows them.</param>
/// <param name="MissingTopics">The application's own topics that the broker is to make.</param>
public sealed record StreamsHeartbeatReply(
    CoordinatorError Error,
    string? Message,
    int MemberEpoch,
    int HeartbeatIntervalMs,
    StreamsTasks? Tasks,
    IReadOnlyList<StreamsStatus> Status,
    int EndpointEpoch,
    IReadOnlyList<EndpointPartitions>? Endpoints,
    IReadOnlyList<StreamsTopic> MissingTopics) : ModernGroupReply(Error, Message)
{
    internal int TaskOffsetIntervalMs { get; init; }

    internal long AcceptableRecoveryLag { get; init; } = -1;

    internal bool IsDescriptionRequired { get; init; }

    public static StreamsHeartbeatReply Failed(CoordinatorError error, string? message) => new(error, message, 0, 0, null, [], 0, null, []);

    public override StreamsHeartbeatReply Refuse(CoordinatorError error) => Failed(error, null);
}

/// <summary>Where the state of which partitions can be asked for.</summary>
/// <param name="Active">Partitions by topic.</param>
/// <param name="Standby">Partitions by topic.</param>
public sealed record EndpointPartitions(
    StreamsEndpoint Endpoint, IReadOnlyList<KeyValuePair<string, IReadOnlyList<int>>> Active, IReadOnlyList<KeyValuePair<string, IReadOnlyList<int>>> Standby);

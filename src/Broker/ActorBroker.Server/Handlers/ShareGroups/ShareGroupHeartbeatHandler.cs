using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ShareGroupHeartbeat, version 1 (KIP-932): a member joins a share group with epoch 0, stays in it, and leaves it with -1; it is told of its partitions when they have changed. Errors: INVALID_REQUEST, GROUP_ID_NOT_FOUND (also for groups
/// of other types), UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH, GROUP_MAX_SIZE_REACHED, TOPIC_AUTHORIZATION_FAILED, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION where the cluster has no
/// share groups.
/// </summary>
public sealed class ShareGroupHeartbeatHandler(Broker broker, GroupCoordinators groups)
    : AsyncApiHandler<ShareGroupHeartbeatRequest>(ShareGroupHeartbeatRequest.MinVersion, ShareGroupHeartbeatRequest.MaxVersion)
{
    private const int MaxMemberIdLength = 36;
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, static request => request.GroupId),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ShareGroupHeartbeatRequest request)
    {
        var error = !broker.HasShareGroups ? ErrorCode.UnsupportedVersion
            : context.Length > InternalTopics.MaxMemberBytes ? ErrorCode.UnknownServerError
            : (request.SubscribedTopicNames ?? []).Exists(topic => context.Check(AclOperation.Describe, Resource.Topic(topic)) != ErrorCode.None) ? ErrorCode.TopicAuthorizationFailed
            : !IsValid(request) ? ErrorCode.InvalidRequest
            : ErrorCode.None;
        if (error != ErrorCode.None)
        {
            return new ShareGroupHeartbeatResponse { ErrorCode = error, ErrorMessage = error.Message() };
        }

        var reply = await groups.AskAsync<ShareGroupReply.MemberHeartbeat>(request.GroupId, new ShareGroupRequest.MemberHeartbeat(
            CoordinatorCall.NextToken(), request.MemberId, request.MemberEpoch, request.RackId, request.SubscribedTopicNames,
            context.ClientId ?? "", $"/{context.Connection.Remote.Address}")
        {
            Creator = context.Creator,
        }).ConfigureAwait(false);
        error = reply.Error.ToErrorCode();
        return new ShareGroupHeartbeatResponse
        {
            ErrorCode = error,
            ErrorMessage = error == ErrorCode.None ? null : error.Message(),
            MemberId = request.MemberId,
            MemberEpoch = reply.MemberEpoch,
            HeartbeatIntervalMs = reply.IntervalMs,
            Assignment = reply.Assignment is not { } partitions ? null : new ShareGroupHeartbeatResponse.AssignmentData
            {
                TopicPartitions = [.. partitions.Topics.Select(topic => new ShareGroupHeartbeatResponse.TopicPartitions { TopicId = topic.Value, Partitions = [.. partitions[topic]] })],
            },
        };
    }

    private static bool IsValid(ShareGroupHeartbeatRequest request) =>
        request.GroupId.Length > 0 && request.MemberId.Length is > 0 and <= MaxMemberIdLength && request.RackId is not "" && request.MemberEpoch >= LeaveEpoch
        && (request.MemberEpoch != JoinEpoch || request.SubscribedTopicNames is { Count: > 0 });
}

using System.Buffers.Text;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ConsumerGroupHeartbeat, versions 0 and 1 (KIP-848): a member of a consumer group joins, is alive or leaves, and is told what it may read. Members make their ids from 1 on, where they can subscribe by a regular
/// expression, too. Errors: UNSUPPORTED_VERSION while <c>group.version</c> is 0, INVALID_REQUEST, UNSUPPORTED_ASSIGNOR, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
/// FENCED_INSTANCE_ID, UNRELEASED_INSTANCE_ID, INVALID_REGULAR_EXPRESSION, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class ConsumerGroupHeartbeatHandler(Broker broker, GroupCoordinators groups)
    : ApiHandler<ConsumerGroupHeartbeatRequest>(ConsumerGroupHeartbeatRequest.MinVersion, ConsumerGroupHeartbeatRequest.MaxVersion)
{
    private const short FirstVersionWithOwnIds = 1;
    private const int JoinEpoch = 0;
    private const int LeaveEpoch = -1;
    private const int LeaveForAWhileEpoch = -2;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, request => request.GroupId),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override void Handle(RequestContext context, ConsumerGroupHeartbeatRequest request)
    {
        var (error, message) = Check(context, request);
        if (error != ErrorCode.None)
        {
            context.Complete(new ConsumerGroupHeartbeatResponse { ErrorCode = error, ErrorMessage = message });
            return;
        }

        var heartbeat = new ConsumerHeartbeat(
            CoordinatorCall.NextToken(),
            request.MemberId.Length > 0 ? request.MemberId : Base64Url.EncodeToString(Guid.NewGuid().ToByteArray()),
            request.MemberEpoch,
            request.InstanceId,
            request.RackId,
            context.ClientId ?? "",
            "/" + context.Connection.Remote.Address, // as Kafka shows it
            request.RebalanceTimeoutMs,
            request.SubscribedTopicNames,
            request.SubscribedTopicRegex,
            request.ServerAssignor,
            request.TopicPartitions is { } owned ? PartitionSet.Of(owned.SelectMany(static topic => topic.Partitions.Select(partition => new TopicIdPartition(new TopicId(topic.TopicId), partition)))) : null,
            context.IsRestricted ? topic => context.Allows(AclOperation.Describe, Resource.Topic(topic)) : null);
        groups.Send<ConsumerHeartbeatReply>(
            request.GroupId, heartbeat with { Creator = context.Creator }, reply => context.Complete(ToResponse(reply)));
    }

    private (ErrorCode Error, string? Message) Check(RequestContext context, ConsumerGroupHeartbeatRequest request)
    {
        if (!broker.HasConsumerGroups)
        {
            return (ErrorCode.UnsupportedVersion, null);
        }

        if (request.SubscribedTopicNames?.Exists(topic => context.Check(AclOperation.Describe, Resource.Topic(topic)) != ErrorCode.None) ?? false)
        {
            return (ErrorCode.TopicAuthorizationFailed, null);
        }

        if (context.Length > InternalTopics.MaxMemberBytes)
        {
            return (ErrorCode.UnknownServerError, InternalTopics.MemberTooLarge);
        }

        if (ProblemOf(request, context.ApiVersion) is { } problem)
        {
            return (ErrorCode.InvalidRequest, problem);
        }

        var assignors = broker.Options.Groups.Consumer.Assignors;
        return request.ServerAssignor is { } assignor && !assignors.Contains(assignor)
            ? (ErrorCode.UnsupportedAssignor, $"ServerAssignor {assignor} is not supported. Supported assignors: {string.Join(", ", assignors)}.")
            : (ErrorCode.None, null);
    }

    /// <summary>Null when the fields fit together, else Kafka's sentence on what does not.</summary>
    private static string? ProblemOf(ConsumerGroupHeartbeatRequest request, short version) =>
        request.MemberId.Length == 0 && (version >= FirstVersionWithOwnIds || request.MemberEpoch is > JoinEpoch or LeaveEpoch) ? "MemberId can't be empty."
        : request.GroupId.Length == 0 ? "GroupId can't be empty."
        : request.InstanceId?.Length == 0 ? "InstanceId can't be empty."
        : request.RackId?.Length == 0 ? "RackId can't be empty."
        : request.MemberEpoch switch
        {
            JoinEpoch when request.RebalanceTimeoutMs == -1 => "RebalanceTimeoutMs must be provided in first request.",
            JoinEpoch when request.TopicPartitions is not { Count: 0 } => "TopicPartitions must be empty when (re-)joining.",
            JoinEpoch when request is { SubscribedTopicNames: null, SubscribedTopicRegex: null } => "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
            LeaveForAWhileEpoch when request.InstanceId is null => "InstanceId can't be null.",
            < LeaveForAWhileEpoch => "MemberEpoch is invalid.",
            _ => null,
        };

    private static ConsumerGroupHeartbeatResponse ToResponse(ConsumerHeartbeatReply reply) => new()
    {
        ErrorCode = reply.Error.ToErrorCode(),
        ErrorMessage = reply.Message,
        MemberId = reply.MemberId,
        MemberEpoch = reply.MemberEpoch,
        HeartbeatIntervalMs = reply.HeartbeatIntervalMs,
        Assignment = reply.Assignment is { } assignment
            ? new() { TopicPartitions = [.. assignment.Topics.Select(topic => new ConsumerGroupHeartbeatResponse.TopicPartitions { TopicId = topic.Value, Partitions = [.. assignment[topic]] })] }
            : null,
    };
}

using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Coordinators;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Configs;
using ActorBroker.Server.Network;
using ActorBroker.Server.Streams;
using Response = ActorBroker.Protocol.Messages.StreamsGroupHeartbeatResponse;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// StreamsGroupHeartbeat, versions 0 and 1 (KIP-1071): an instance of an application of Kafka Streams joins its group with the application's topology, is alive or leaves, and is told its tasks. The topics that belong to the application are made here,
/// with the client's rights. Errors: UNSUPPORTED_VERSION while <c>streams.version</c> is 0, INVALID_REQUEST, STREAMS_INVALID_TOPOLOGY, GROUP_ID_NOT_FOUND, GROUP_MAX_SIZE_REACHED, UNKNOWN_MEMBER_ID, FENCED_MEMBER_EPOCH,
/// UNRELEASED_INSTANCE_ID, FENCED_INSTANCE_ID,
/// TOPIC_AUTHORIZATION_FAILED, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class StreamsGroupHeartbeatHandler(Broker broker, GroupCoordinators groups, ApplicationTopics topics)
    : ApiHandler<StreamsGroupHeartbeatRequest>(StreamsGroupHeartbeatRequest.MinVersion, StreamsGroupHeartbeatRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } =
    [
        RequiresOnGroup(AclOperation.Read, static request => request.GroupId),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Create, ResourceType.Cluster),
        Checks(AclOperation.Create, ResourceType.Topic),
    ];

    protected override void Handle(RequestContext context, StreamsGroupHeartbeatRequest request)
    {
        var (error, message) = Check(context, request);
        if (error != ErrorCode.None)
        {
            context.Complete(new Response { ErrorCode = error, ErrorMessage = message, Status = [] });
            return;
        }

        var heartbeat = new StreamsHeartbeat(
            CoordinatorCall.NextToken(), request.MemberId, request.MemberEpoch, request.EndpointInformationEpoch, context.ClientId ?? "", $"/{context.Connection.Remote.Address}",
            request.RackId, request.RebalanceTimeoutMs, StreamsRequests.ToTopology(request.Topology), StreamsRequests.ToOwned(request), request.ProcessId,
            request.UserEndpoint is { } endpoint ? new StreamsEndpoint(endpoint.Host, endpoint.Port) : null,
            request.ClientTags is { } tags ? [.. tags.Select(static tag => KeyValuePair.Create(tag.Key, tag.Value)).OrderBy(static tag => tag.Key, StringComparer.Ordinal)] : null,
            request.ShutdownApplication)
        {
            Version = context.ApiVersion,
            InstanceId = request.InstanceId,
            TaskOffsets = StreamsRequests.ToOffsets(request.TaskOffsets),
            TaskEndOffsets = StreamsRequests.ToOffsets(request.TaskEndOffsets),
        };
        groups.Send<StreamsHeartbeatReply>(
            request.GroupId, heartbeat with { Creator = context.Creator }, reply => context.Complete(ToResponse(context, request, reply)));
    }

    private (ErrorCode Error, string? Message) Check(RequestContext context, StreamsGroupHeartbeatRequest request)
    {
        if (!broker.HasStreamsGroups)
        {
            return (ErrorCode.UnsupportedVersion, ErrorCode.UnsupportedVersion.Message());
        }

        if (context.Length > InternalTopics.MaxMemberBytes)
        {
            return (ErrorCode.UnknownServerError, InternalTopics.MemberTooLarge);
        }

        string[] named = [.. StreamsRequests.TopicsOf(request.Topology)];
        string[] ofBroker = [.. named.Where(TopicName.IsInternal)];
        string[] illegal = [.. named.Where(static name => TopicName.Problem(name) is not null)];
        return ofBroker.Length > 0 ? (ErrorCode.StreamsInvalidTopology, $"Use of Kafka internal topics {string.Join(",", ofBroker)} in a Kafka Streams topology is prohibited.")
            : illegal.Length > 0 ? (ErrorCode.StreamsInvalidTopology, $"Topic names {string.Join(",", illegal)} are not valid topic names.")
            : Array.Exists(named, name => context.Check(AclOperation.Describe, Resource.Topic(name)) != ErrorCode.None) ? (ErrorCode.TopicAuthorizationFailed, ErrorCode.TopicAuthorizationFailed.Message())
            : StreamsRequests.ProblemOf(request) is { } problem ? (ErrorCode.InvalidRequest, problem)
            : StreamsRequests.ProblemOfChangelogs(request) is { } misfit ? (ErrorCode.StreamsInvalidTopology, misfit)
            : (ErrorCode.None, null);
    }

    private Response ToResponse(RequestContext context, StreamsGroupHeartbeatRequest request, StreamsHeartbeatReply reply)
    {
        var error = reply.Error.ToErrorCode();
        if (error != ErrorCode.None)
        {
            var absent = error != ErrorCode.GroupIdNotFound ? null : request.MemberEpoch < 0 ? $"Group {request.GroupId} not found." : $"Streams group {request.GroupId} not found.";
            return new Response { ErrorCode = error, ErrorMessage = reply.Message ?? absent, Status = [] };
        }

        var problem = reply.MissingTopics.Count == 0 ? null : MakeTopics(context, reply);
        return new Response
        {
            MemberId = request.MemberId,
            MemberEpoch = reply.MemberEpoch,
            HeartbeatIntervalMs = reply.HeartbeatIntervalMs,
            TaskOffsetIntervalMs = reply.TaskOffsetIntervalMs,
            AcceptableRecoveryLag64 = reply.AcceptableRecoveryLag,
            TopologyDescriptionRequired = reply.IsDescriptionRequired,
            Status = [.. reply.Status.Select(status => new Response.StatusData
            {
                StatusCode = (sbyte)status.Code,
                StatusDetail = status.Code == StreamsStatusCode.MissingInternalTopics && problem is not null ? $"{status.Detail}; {problem}" : status.Detail,
            })],
            ActiveTasks = reply.Tasks is { } tasks ? ToParts(tasks.Active) : null,
            StandbyTasks = reply.Tasks is { } ready ? ToParts(ready.Standby) : null,
            WarmupTasks = reply.Tasks is { } fetching ? ToParts(fetching.Warmup) : null,
            EndpointInformationEpoch = reply.EndpointEpoch,
            PartitionsByUserEndpoint = reply.Endpoints is not { } endpoints ? null : [.. endpoints.Select(static known => new Response.EndpointToPartitions
            {
                UserEndpoint = new() { Host = known.Endpoint.Host, Port = known.Endpoint.Port },
                ActivePartitions = ToTopics(known.Active),
                StandbyPartitions = ToTopics(known.Standby),
            })],
        };
    }

    /// <summary>Has the application's own topics made, as far as the client may create them.</summary>
    /// <returns>What is in the way, for the member; null for nothing.</returns>
    private string? MakeTopics(RequestContext context, StreamsHeartbeatReply reply)
    {
        string[] refused = context.Allows(AclOperation.Create, Resource.Cluster) ? []
            : [.. reply.MissingTopics.Select(static topic => topic.Name).Where(name => context.Check(AclOperation.Create, Resource.Topic(name)) != ErrorCode.None)];
        if (refused.Length > 0)
        {
            return $"Unauthorized to CREATE on topics {string.Join(", ", refused)}.";
        }

        var problem = topics.ProblemOf(reply.MissingTopics);
        topics.Begin(reply.MissingTopics, int.CreateSaturating(2L * reply.HeartbeatIntervalMs), context.MutatingClient(0));
        return problem is null ? null : $"Creation failed: {problem}.";
    }

    private static List<Response.TaskIds> ToParts(IEnumerable<TaskId> tasks) =>
        [.. tasks.GroupBy(static task => task.Subtopology).Select(static part => new Response.TaskIds { SubtopologyId = part.Key, Partitions = [.. part.Select(static task => task.Partition)] })];

    private static List<Response.TopicPartition> ToTopics(IEnumerable<KeyValuePair<string, IReadOnlyList<int>>> partitions) =>
        [.. partitions.Select(static topic => new Response.TopicPartition { Topic = topic.Key, Partitions = [.. topic.Value] })];
}

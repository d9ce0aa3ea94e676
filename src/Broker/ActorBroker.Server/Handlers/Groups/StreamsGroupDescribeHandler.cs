using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.StreamsGroups;
using ActorBroker.Coordinators;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;
using ActorBroker.Server.Streams;
using Response = ActorBroker.Protocol.Messages.StreamsGroupDescribeResponse;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// StreamsGroupDescribe, versions 0 and 1 (KIP-1071, KIP-1331): epochs, topology, members and tasks of streams groups. Errors, by group: GROUP_ID_NOT_FOUND, also for groups of another type, TOPIC_AUTHORIZATION_FAILED,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION for all while <c>streams.version</c> is 0.
/// </summary>
public sealed class StreamsGroupDescribeHandler(Broker broker, GroupCoordinators groups)
    : AsyncApiHandler<StreamsGroupDescribeRequest>(StreamsGroupDescribeRequest.MinVersion, StreamsGroupDescribeRequest.MaxVersion)
{
    private const int OperationsNotAsked = int.MinValue;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, StreamsGroupDescribeRequest request) => new Response
    {
        Groups = [.. await Task.WhenAll(request.GroupIds.Distinct().Select(groupId => DescribeAsync(context, groupId, request))).ConfigureAwait(false)],
    };

    private async Task<Response.DescribedGroup> DescribeAsync(RequestContext context, string groupId, StreamsGroupDescribeRequest request)
    {
        var refusal = !broker.HasStreamsGroups ? ErrorCode.UnsupportedVersion : context.Check(AclOperation.Describe, Resource.Group(groupId));
        if (refusal != ErrorCode.None)
        {
            return Refuse(groupId, refusal, null);
        }

        var group = await groups.AskAsync<DescribedStreamsGroup>(groupId, new DescribeStreamsGroup(CoordinatorCall.NextToken())).ConfigureAwait(false);
        if (group.Error != CoordinatorError.None)
        {
            return Refuse(groupId, group.Error.ToErrorCode(), group.Error == CoordinatorError.GroupIdNotFound ? $"Group {groupId} not found." : null);
        }

        var topics = group.Topology?.Subtopologies.SelectMany(static part => part.RepartitionSinks).Concat(group.Topology.RequiredTopics) ?? [];
        if (topics.Any(topic => context.Check(AclOperation.Describe, Resource.Topic(topic)) != ErrorCode.None))
        {
            return Refuse(groupId, ErrorCode.TopicAuthorizationFailed, "The described group uses topics that the client is not authorized to describe.");
        }

        var (status, description) = request.IncludeTopologyDescription ? TopologyDescriptions.Decode(group.Description) : default;
        return new()
        {
            GroupId = groupId,
            GroupState = group.State.ToString(),
            GroupEpoch = group.Epoch,
            AssignmentEpoch = group.AssignmentEpoch,
            Topology = group.Topology is { } topology ? ToResult(topology) : null,
            TopologyDescription = description,
            TopologyDescriptionStatus = status,
            AssignorName = StreamsGroupOptions.StickyAssignor,
            Members = [.. group.Members.Select(ToResult)],
            AuthorizedOperations = request.IncludeAuthorizedOperations ? context.OperationsOn(Resource.Group(groupId)) : OperationsNotAsked,
        };
    }

    private static Response.DescribedGroup Refuse(string groupId, ErrorCode error, string? message) => new() { GroupId = groupId, ErrorCode = error, ErrorMessage = message };

    private static Response.Topology ToResult(StreamsTopology topology) => new()
    {
        Epoch = topology.Epoch,
        Subtopologies = [.. topology.Subtopologies.Select(static part => new Response.Subtopology
        {
            SubtopologyId = part.Id,
            SourceTopics = [.. part.SourceTopics.Order(StringComparer.Ordinal)],
            RepartitionSinkTopics = [.. part.RepartitionSinks.Order(StringComparer.Ordinal)],
            StateChangelogTopics = ToResult(part.ChangelogTopics),
            RepartitionSourceTopics = ToResult(part.RepartitionSources),
        })],
    };

    private static List<Response.TopicInfo> ToResult(IEnumerable<StreamsTopic> topics) => [.. topics.OrderBy(static topic => topic.Name, StringComparer.Ordinal).Select(static topic => new Response.TopicInfo
    {
        Name = topic.Name,
        Partitions = topic.Partitions,
        ReplicationFactor = topic.ReplicationFactor,
        TopicConfigs = [.. topic.Configs.Select(static config => new Response.KeyValue { Key = config.Key, Value = config.Value })],
    })];

    private static Response.Member ToResult(DescribedStreamsMember member) => new()
    {
        MemberId = member.MemberId,
        MemberEpoch = member.Epoch,
        InstanceId = member.Details.InstanceId,
        RackId = member.Details.RackId,
        ClientId = member.Details.ClientId,
        ClientHost = member.Details.ClientHost,
        TopologyEpoch = member.Details.TopologyEpoch,
        ProcessId = member.Details.ProcessId,
        UserEndpoint = member.Details.Endpoint is { } endpoint ? new() { Host = endpoint.Host, Port = endpoint.Port } : null,
        ClientTags = [.. member.Details.Tags.Select(static tag => new Response.KeyValue { Key = tag.Key, Value = tag.Value })],
        Assignment = ToResult(member.Assigned),
        TargetAssignment = ToResult(member.Target),
        TaskOffsets = ToResult(member.TaskOffsets),
        TaskEndOffsets = ToResult(member.TaskEndOffsets),
    };

    private static List<Response.TaskOffset> ToResult(IReadOnlyDictionary<TaskId, long> offsets) =>
    [
        .. offsets.OrderBy(static task => task.Key).Select(static task =>
            new Response.TaskOffset { SubtopologyId = task.Key.Subtopology, Partition = task.Key.Partition, Offset = task.Value }),
    ];

    private static Response.Assignment ToResult(StreamsTasks tasks) => new() { ActiveTasks = ToParts(tasks.Active), StandbyTasks = ToParts(tasks.Standby), WarmupTasks = ToParts(tasks.Warmup) };

    private static List<Response.TaskIds> ToParts(IEnumerable<TaskId> tasks) =>
        [.. tasks.GroupBy(static task => task.Subtopology).Select(static part => new Response.TaskIds { SubtopologyId = part.Key, Partitions = [.. part.Select(static task => task.Partition)] })];
}

using ActorBroker.Coordination;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ConsumerGroups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ConsumerGroupDescribe, versions 0 and 1 (KIP-848): epochs, members and assignments of consumer groups; from 1 which members speak the classic protocol. Errors, by group: GROUP_ID_NOT_FOUND, also for groups of another
/// type, TOPIC_AUTHORIZATION_FAILED, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION for all while <c>group.version</c> is 0.
/// </summary>
public sealed class ConsumerGroupDescribeHandler(Broker broker, GroupCoordinators groups)
    : AsyncApiHandler<ConsumerGroupDescribeRequest>(ConsumerGroupDescribeRequest.MinVersion, ConsumerGroupDescribeRequest.MaxVersion)
{
    private const int OperationsNotAsked = int.MinValue;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ConsumerGroupDescribeRequest request)
    {
        var described = await Task.WhenAll(request.GroupIds.Distinct().Select(groupId => Describe(context, groupId, request.IncludeAuthorizedOperations))).ConfigureAwait(false);
        return new ConsumerGroupDescribeResponse { Groups = [.. described] };
    }

    private async Task<ConsumerGroupDescribeResponse.DescribedGroup> Describe(RequestContext context, string groupId, bool withOperations)
    {
        var refusal = !broker.HasConsumerGroups ? ErrorCode.UnsupportedVersion : context.Check(AclOperation.Describe, Resource.Group(groupId));
        if (refusal != ErrorCode.None)
        {
            return Refuse(groupId, refusal, null);
        }

        var group = await groups.AskAsync<DescribedConsumerGroup>(groupId, new DescribeConsumerGroup(CoordinatorCall.NextToken())).ConfigureAwait(false);
        if (group.Error != CoordinatorError.None)
        {
            return Refuse(groupId, group.Error.ToErrorCode(), group.Error == CoordinatorError.GroupIdNotFound ? $"Group {groupId} not found." : null);
        }

        var members = group.Members.Select(ToResult).ToList();
        if (members.SelectMany(static member => member.Assignment.TopicPartitions.Concat(member.TargetAssignment.TopicPartitions)).Select(static topic => topic.TopicName).Distinct()
            .Any(topic => context.Check(AclOperation.Describe, Resource.Topic(topic)) != ErrorCode.None))
        {
            return Refuse(groupId, ErrorCode.TopicAuthorizationFailed, "The described group uses topics that the client is not authorized to describe.");
        }

        return new()
        {
            GroupId = groupId,
            GroupState = group.State.ToString(),
            GroupEpoch = group.GroupEpoch,
            AssignmentEpoch = group.AssignmentEpoch,
            AssignorName = group.AssignorName,
            Members = members,
            AuthorizedOperations = withOperations ? context.OperationsOn(Resource.Group(groupId)) : OperationsNotAsked,
        };
    }

    private static ConsumerGroupDescribeResponse.DescribedGroup Refuse(string groupId, ErrorCode error, string? message) => new() { GroupId = groupId, ErrorCode = error, ErrorMessage = message };

    private ConsumerGroupDescribeResponse.Member ToResult(DescribedConsumer member) => new()
    {
        MemberId = member.MemberId,
        InstanceId = member.Details.InstanceId,
        RackId = member.Details.RackId,
        MemberEpoch = member.MemberEpoch,
        ClientId = member.Details.ClientId,
        ClientHost = member.Details.ClientHost,
        SubscribedTopicNames = [.. member.Details.TopicNames],
        SubscribedTopicRegex = member.Details.HasExpression ? member.Details.TopicExpression : null,
        Assignment = ToResult(member.Assignment),
        TargetAssignment = ToResult(member.Target),
        MemberType = (sbyte)(member.Details.Classic is null ? 1 : 0),
    };

    /// <summary>Topics that are gone have no name to be shown by.</summary>
    private ConsumerGroupDescribeResponse.Assignment ToResult(PartitionSet partitions) => new()
    {
        TopicPartitions = [.. partitions.Topics.Where(topic => broker.TopicNameOf(topic.Value) is not null).Select(topic => new ConsumerGroupDescribeResponse.TopicPartitions
        {
            TopicId = topic.Value,
            TopicName = broker.TopicNameOf(topic.Value) ?? "",
            Partitions = [.. partitions[topic]],
        })],
    };
}

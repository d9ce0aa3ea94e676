using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.ShareGroups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// ShareGroupDescribe, version 1 (KIP-932): share groups with their members and partitions. Errors, by group: GROUP_ID_NOT_FOUND, TOPIC_AUTHORIZATION_FAILED when a topic is hidden from the client,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR; UNSUPPORTED_VERSION where the cluster has no share groups.
/// </summary>
public sealed class ShareGroupDescribeHandler(Broker broker, GroupCoordinators groups)
    : AsyncApiHandler<ShareGroupDescribeRequest>(ShareGroupDescribeRequest.MinVersion, ShareGroupDescribeRequest.MaxVersion)
{
    private const int OperationsNotAsked = int.MinValue;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, ShareGroupDescribeRequest request) => new ShareGroupDescribeResponse
    {
        Groups = [.. await Task.WhenAll(request.GroupIds.Distinct().Select(groupId => DescribeAsync(context, groupId, request.IncludeAuthorizedOperations))).ConfigureAwait(false)],
    };

    private async Task<ShareGroupDescribeResponse.DescribedGroup> DescribeAsync(RequestContext context, string groupId, bool withOperations)
    {
        var error = broker.HasShareGroups ? context.Check(AclOperation.Describe, Resource.Group(groupId)) : ErrorCode.UnsupportedVersion;
        ShareGroupDescription? group = null;
        if (error == ErrorCode.None)
        {
            var reply = await groups.AskAsync<ShareGroupReply.DescribeGroup>(groupId, new ShareGroupRequest.DescribeGroup(CoordinatorCall.NextToken())).ConfigureAwait(false);
            (error, group) = (reply.Error.ToErrorCode(), reply.Group);
        }

        var assigned = (group?.Members ?? []).SelectMany(static member => member.Assigned.Topics).Distinct().Select(topic => broker.TopicNameOf(topic.Value)).OfType<string>();
        if (assigned.Any(topic => context.Check(AclOperation.Describe, Resource.Topic(topic)) != ErrorCode.None))
        {
            (error, group) = (ErrorCode.TopicAuthorizationFailed, null);
        }

        var described = new ShareGroupDescribeResponse.DescribedGroup { GroupId = groupId, ErrorCode = error, ErrorMessage = error == ErrorCode.None ? null : error.Message() };
        if (group is not null)
        {
            described.GroupState = group.State.ToString();
            described.GroupEpoch = group.Epoch;
            described.AssignmentEpoch = group.AssignmentEpoch;
            described.AssignorName = "simple";
            described.Members = [.. group.Members.Select(ToMember)];
            described.AuthorizedOperations = withOperations ? context.OperationsOn(Resource.Group(groupId)) : OperationsNotAsked;
        }

        return described;
    }

    private ShareGroupDescribeResponse.Member ToMember(DescribedShareMember member) => new()
    {
        MemberId = member.MemberId,
        RackId = member.Member.RackId,
        MemberEpoch = member.Epoch,
        ClientId = member.Member.ClientId,
        ClientHost = member.Member.ClientHost,
        SubscribedTopicNames = [.. member.Member.Topics],
        Assignment = new() { TopicPartitions = ToTopics(member.Assigned) },
    };

    private List<ShareGroupDescribeResponse.TopicPartitions> ToTopics(PartitionSet partitions) =>
        [.. partitions.Topics.Select(topic => new ShareGroupDescribeResponse.TopicPartitions { TopicId = topic.Value, TopicName = broker.TopicNameOf(topic.Value) ?? "", Partitions = [.. partitions[topic]] })];
}

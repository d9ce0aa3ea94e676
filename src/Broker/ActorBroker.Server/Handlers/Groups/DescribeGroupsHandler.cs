using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeGroups, versions 0 to 6: state, protocol and members; authorised operations from 3 (KIP-430), static identities from 4. A group that does not exist is Dead, and an error only from 6 (KIP-1043). Errors, by group: GROUP_ID_NOT_FOUND, INVALID_GROUP_ID,
/// COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, NOT_COORDINATOR.
/// </summary>
public sealed class DescribeGroupsHandler(GroupCoordinators groups)
    : AsyncApiHandler<DescribeGroupsRequest>(DescribeGroupsRequest.MinVersion, DescribeGroupsRequest.MaxVersion)
{
    private const int OperationsNotAsked = int.MinValue;
    private const short FirstVersionWithGroupNotFound = 6;

    public override IReadOnlyList<Need> Needs { get; } = [Checks(AclOperation.Describe, ResourceType.Group)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DescribeGroupsRequest request)
    {
        var described = await Task.WhenAll(request.Groups.Select(async groupId =>
        {
            if (context.Check(AclOperation.Describe, Resource.Group(groupId)) is var refusal and not ErrorCode.None)
            {
                return new DescribeGroupsResponse.DescribedGroup { GroupId = groupId, ErrorCode = refusal };
            }

            var reply = await groups.AskAsync<GroupReply.Describe>(groupId, new GroupRequest.Describe(CoordinatorCall.NextToken())).ConfigureAwait(false);
            var described = Describe(groupId, reply, request.IncludeAuthorizedOperations ? context.OperationsOn(Resource.Group(groupId)) : OperationsNotAsked);
            if (context.ApiVersion >= FirstVersionWithGroupNotFound && reply is { Error: CoordinatorError.None, State: GroupState.Dead })
            {
                (described.ErrorCode, described.ErrorMessage) = (ErrorCode.GroupIdNotFound, $"Group {groupId} not found.");
            }

            return described;
        })).ConfigureAwait(false);
        return new DescribeGroupsResponse { Groups = [.. described] };
    }

    private static DescribeGroupsResponse.DescribedGroup Describe(string groupId, GroupReply.Describe reply, int operations) => new()
    {
        ErrorCode = reply.Error.ToErrorCode(),
        GroupId = groupId,
        GroupState = reply.Error == CoordinatorError.None ? reply.State.ToString() : "",
        ProtocolType = reply.ProtocolType,
        ProtocolData = reply.Protocol,
        AuthorizedOperations = operations,
        Members = [.. reply.Members.Select(member => new DescribeGroupsResponse.DescribedGroupMember
        {
            MemberId = member.MemberId,
            GroupInstanceId = member.GroupInstanceId,
            ClientId = member.ClientId,
            ClientHost = member.ClientHost,
            MemberMetadata = member.Metadata,
            MemberAssignment = member.Assignment,
        })],
    };
}

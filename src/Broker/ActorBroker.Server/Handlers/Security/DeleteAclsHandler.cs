using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DeleteAcls, versions 0 to 3: deletes the ACLs that filters pick, and tells which they were; prefixed ones from 1 (KIP-290). Answered when they count no more on this node. Errors, by filter: SECURITY_DISABLED without an
/// authorizer, INVALID_REQUEST for a filter of unknown parts and, for all, when they pick more than 10,000 ACLs; REQUEST_TIMED_OUT when the controller does not answer.
/// </summary>
public sealed class DeleteAclsHandler(Broker broker) : AsyncApiHandler<DeleteAclsRequest>(DeleteAclsRequest.MinVersion, DeleteAclsRequest.MaxVersion)
{
    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Alter)];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, DeleteAclsRequest request)
    {
        if (!context.IsRestricted)
        {
            return Refused(request, ErrorCode.SecurityDisabled, DescribeAclsHandler.NoAuthorizer);
        }

        var filters = request.Filters.ConvertAll(AclMessages.Read);
        var sound = filters.FindAll(static filter => AclMessages.ProblemOf(filter) is null);
        var answer = await broker.AskController<DeleteAclsReply>(new DeleteAcls([.. sound])).ConfigureAwait(false);
        if (answer.Reply is not { } reply)
        {
            return Refused(request, answer.Error, answer.Message);
        }

        var deleted = new Queue<ImmutableArray<Acl>>(reply.Deleted);
        return new DeleteAclsResponse
        {
            FilterResults = filters.ConvertAll(filter => AclMessages.ProblemOf(filter) is { } problem
                ? new DeleteAclsResponse.DeleteAclsFilterResult { ErrorCode = ErrorCode.InvalidRequest, ErrorMessage = problem }
                : new DeleteAclsResponse.DeleteAclsFilterResult { MatchingAcls = [.. deleted.Dequeue().Select(AclMessages.ToDeleted)] }),
        };
    }

    protected override IApiResponse Refuse(RequestContext context, DeleteAclsRequest request, ErrorCode error) => Refused(request, error, error.Message());

    private static DeleteAclsResponse Refused(DeleteAclsRequest request, ErrorCode error, string? message) =>
        new() { FilterResults = request.Filters.ConvertAll(_ => new DeleteAclsResponse.DeleteAclsFilterResult { ErrorCode = error, ErrorMessage = message }) };
}

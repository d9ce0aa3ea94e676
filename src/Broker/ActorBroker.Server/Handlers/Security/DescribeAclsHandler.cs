using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// DescribeAcls, versions 0 to 3: the ACLs that a filter picks, from this node's image; prefixed ones from 1 (KIP-290). Errors: SECURITY_DISABLED without an authorizer, INVALID_REQUEST for a filter of unknown parts.
/// </summary>
public sealed class DescribeAclsHandler(Broker broker) : ApiHandler<DescribeAclsRequest>(DescribeAclsRequest.MinVersion, DescribeAclsRequest.MaxVersion)
{
    internal const string NoAuthorizer = "No Authorizer is configured.";

    public override IReadOnlyList<Need> Needs { get; } = [RequiresOnCluster(AclOperation.Describe)];

    protected override void Handle(RequestContext context, DescribeAclsRequest request)
    {
        var filter = AclMessages.Read(request);
        var (error, message) = !context.IsRestricted ? (ErrorCode.SecurityDisabled, NoAuthorizer)
            : AclMessages.ProblemOf(filter) is { } problem ? (ErrorCode.InvalidRequest, problem)
            : (ErrorCode.None, null);
        context.Complete(new DescribeAclsResponse
        {
            ErrorCode = error,
            ErrorMessage = message,
            Resources = error != ErrorCode.None ? [] : [.. broker.Cluster.Image.Acls.Find(filter).GroupBy(static acl => acl.Value.Pattern, static acl => acl.Value).Select(ToResource)],
        });
    }

    private static DescribeAclsResponse.DescribeAclsResource ToResource(IGrouping<AclPattern, Acl> pattern) => new()
    {
        ResourceType = (sbyte)pattern.Key.Type,
        ResourceName = pattern.Key.Name,
        PatternType = (sbyte)pattern.Key.PatternType,
        Acls = [.. pattern.Select(AclMessages.ToDescription)],
    };
}

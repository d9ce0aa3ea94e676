using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Client;

/// <summary>
/// Manages ACLs; see <see cref="KafkaAdmin.Acls"/>. A cluster without an authorizer returns
/// <see cref="ErrorCode.SecurityDisabled"/>.
/// </summary>
public sealed class AclAdmin
{
    private readonly ClusterClient cluster;

    internal AclAdmin(ClusterClient cluster) => this.cluster = cluster;

    /// <summary>Returns the ACLs that match the filter.</summary>
    public async Task<IReadOnlyList<AclBinding>> DescribeAsync(AclFilter filter, CancellationToken cancellation = default)
    {
        var response = await cluster.AtAnyAsync<DescribeAclsResponse>(
            new DescribeAclsRequest
            {
                ResourceTypeFilter = (sbyte)filter.ResourceType,
                ResourceNameFilter = filter.ResourceName,
                PatternTypeFilter = (sbyte)filter.Pattern,
                PrincipalFilter = filter.Principal,
                HostFilter = filter.Host,
                Operation = (sbyte)filter.Operation,
                PermissionType = (sbyte)filter.Permission,
            },
            cancellation).ConfigureAwait(false);
        KafkaException.ThrowIf(response.ErrorCode, response.ErrorMessage);
        return
        [
            .. response.Resources.SelectMany(static resource => resource.Acls.Select(acl => new AclBinding(
                new AclResource((AclResourceType)resource.ResourceType, resource.ResourceName, (AclPatternType)resource.PatternType),
                acl.Principal, (AclOperation)acl.Operation, acl.Host, (AclPermission)acl.PermissionType))),
        ];
    }

    /// <summary>Creates ACLs. Creating an existing ACL succeeds.</summary>
    public async Task<IReadOnlyList<OperationResult<AclBinding>>> CreateAsync(IReadOnlyList<AclBinding> acls, CancellationToken cancellation = default)
    {
        var request = new CreateAclsRequest
        {
            Creations = [.. acls.Select(static acl => new CreateAclsRequest.AclCreation
            {
                ResourceType = (sbyte)acl.Resource.Type,
                ResourceName = acl.Resource.Name,
                ResourcePatternType = (sbyte)acl.Resource.Pattern,
                Principal = acl.Principal,
                Host = acl.Host,
                Operation = (sbyte)acl.Operation,
                PermissionType = (sbyte)acl.Permission,
            })],
        };
        var response = await cluster.AtControllerAsync<CreateAclsResponse>(_ => request, static response => response.Results.Select(static result => result.ErrorCode), cancellation).ConfigureAwait(false);
        return [.. acls.Zip(response.Results, static (acl, result) => new OperationResult<AclBinding>(acl, result.ErrorCode, result.ErrorMessage))];
    }

    /// <summary>Deletes the ACLs that match any of the filters, and returns the deleted ACLs per filter.</summary>
    public async Task<IReadOnlyList<OperationResult<IReadOnlyList<AclBinding>>>> DeleteAsync(IReadOnlyList<AclFilter> filters, CancellationToken cancellation = default)
    {
        var request = new DeleteAclsRequest
        {
            Filters = [.. filters.Select(static filter => new DeleteAclsRequest.DeleteAclsFilter
            {
                ResourceTypeFilter = (sbyte)filter.ResourceType,
                ResourceNameFilter = filter.ResourceName,
                PatternTypeFilter = (sbyte)filter.Pattern,
                PrincipalFilter = filter.Principal,
                HostFilter = filter.Host,
                Operation = (sbyte)filter.Operation,
                PermissionType = (sbyte)filter.Permission,
            })],
        };
        var response = await cluster.AtControllerAsync<DeleteAclsResponse>(_ => request, static response => response.FilterResults.Select(static result => result.ErrorCode), cancellation).ConfigureAwait(false);
        return [.. response.FilterResults.Select(static result =>
        {
            // An ACL that could not be removed fails its filter.
            var failed = result.MatchingAcls.Find(static acl => acl.ErrorCode != ErrorCode.None);
            return new OperationResult<IReadOnlyList<AclBinding>>(
                [.. result.MatchingAcls.Where(static acl => acl.ErrorCode == ErrorCode.None).Select(static acl => new AclBinding(
                    new AclResource((AclResourceType)acl.ResourceType, acl.ResourceName, (AclPatternType)acl.PatternType),
                    acl.Principal, (AclOperation)acl.Operation, acl.Host, (AclPermission)acl.PermissionType))],
                result.ErrorCode == ErrorCode.None && failed is not null ? failed.ErrorCode : result.ErrorCode,
                result.ErrorMessage ?? failed?.ErrorMessage);
        })];
    }
}

using ActorBroker.Metadata;
using ActorBroker.Protocol.Messages;

namespace ActorBroker.Server.Access;

/// <summary>ACLs and filters as requests and responses have them.</summary>
internal static class AclMessages
{
    public static Acl Read(CreateAclsRequest.AclCreation acl) => new(
        (ResourceType)acl.ResourceType, acl.ResourceName, (AclPatternType)acl.ResourcePatternType, acl.Principal, acl.Host, (AclOperation)acl.Operation, (AclPermission)acl.PermissionType);

    public static Acl Read(DeleteAclsResponse.DeleteAclsMatchingAcl acl) => new(
        (ResourceType)acl.ResourceType, acl.ResourceName, (AclPatternType)acl.PatternType, acl.Principal, acl.Host, (AclOperation)acl.Operation, (AclPermission)acl.PermissionType);

    public static AclFilter Read(DescribeAclsRequest filter) => new(
        (ResourceType)filter.ResourceTypeFilter, filter.ResourceNameFilter, (AclPatternType)filter.PatternTypeFilter, filter.PrincipalFilter, filter.HostFilter, (AclOperation)filter.Operation, (AclPermission)filter.PermissionType);

    public static AclFilter Read(DeleteAclsRequest.DeleteAclsFilter filter) => new(
        (ResourceType)filter.ResourceTypeFilter, filter.ResourceNameFilter, (AclPatternType)filter.PatternTypeFilter, filter.PrincipalFilter, filter.HostFilter, (AclOperation)filter.Operation, (AclPermission)filter.PermissionType);

    /// <summary>Null when every part of a filter is one that exists.</summary>
    public static string? ProblemOf(AclFilter filter) =>
        !Enum.IsDefined(filter.ResourceType) || !Enum.IsDefined(filter.PatternType) ? "Unknown patternFilter."
        : !Enum.IsDefined(filter.Operation) || !Enum.IsDefined(filter.Permission) ? "Unknown entryFilter."
        : null;

    public static DescribeAclsResponse.AclDescription ToDescription(Acl acl) =>
        new() { Principal = acl.Principal, Host = acl.Host, Operation = (sbyte)acl.Operation, PermissionType = (sbyte)acl.Permission };

    public static DeleteAclsResponse.DeleteAclsMatchingAcl ToDeleted(Acl acl) => new()
    {
        ResourceType = (sbyte)acl.ResourceType,
        ResourceName = acl.ResourceName,
        PatternType = (sbyte)acl.PatternType,
        Principal = acl.Principal,
        Host = acl.Host,
        Operation = (sbyte)acl.Operation,
        PermissionType = (sbyte)acl.Permission,
    };
}

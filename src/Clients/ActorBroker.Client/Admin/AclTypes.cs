namespace ActorBroker.Client;

/// <summary>The type of resource that an ACL applies to. The values match the Kafka protocol.</summary>
public enum AclResourceType : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any resource type.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A group of any type.</summary>
    Group = 3,

    /// <summary>The cluster as a whole.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A delegation token, identified by its id.</summary>
    DelegationToken = 6,

    /// <summary>A user for whom other users may create and describe delegation tokens.</summary>
    User = 7,
}

/// <summary>Specifies how a resource name is matched.</summary>
public enum AclPatternType : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches literal and prefixed patterns with exactly this name.</summary>
    Any = 1,

    /// <summary>In a filter, matches every pattern that applies to a resource with this name.</summary>
    Match = 2,

    /// <summary>Matches the exact name; <c>*</c> matches all names.</summary>
    Literal = 3,

    /// <summary>Matches all names with this prefix.</summary>
    Prefixed = 4,
}

/// <summary>The operation that an ACL allows or denies. The values match the Kafka protocol.</summary>
public enum AclOperation : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches any operation.</summary>
    Any = 1,

    /// <summary>Every operation.</summary>
    All = 2,

    /// <summary>Reading records; joining groups and committing.</summary>
    Read = 3,

    /// <summary>Writing records.</summary>
    Write = 4,

    /// <summary>Creating topics.</summary>
    Create = 5,

    /// <summary>Deleting topics, records and groups.</summary>
    Delete = 6,

    /// <summary>Changing partitions, users, ACLs and the like.</summary>
    Alter = 7,

    /// <summary>Listing and describing a resource.</summary>
    Describe = 8,

    /// <summary>Sending inter-broker requests.</summary>
    ClusterAction = 9,

    /// <summary>Reading settings.</summary>
    DescribeConfigs = 10,

    /// <summary>Changing settings.</summary>
    AlterConfigs = 11,

    /// <summary>Obtaining a producer id. Write permission on any topic also allows this.</summary>
    IdempotentWrite = 12,

    /// <summary>Creating delegation tokens for another user.</summary>
    CreateTokens = 13,

    /// <summary>Describing another user's delegation tokens.</summary>
    DescribeTokens = 14,

    /// <summary>Taking part in an externally coordinated two-phase commit (KIP-939).</summary>
    TwoPhaseCommit = 15,
}

/// <summary>Specifies whether an ACL allows or denies an operation.</summary>
public enum AclPermission : sbyte
{
    /// <summary>A value that this client does not recognize.</summary>
    Unknown = 0,

    /// <summary>In a filter, matches both allow and deny ACLs.</summary>
    Any = 1,

    /// <summary>Denies the operation, even if another ACL allows it.</summary>
    Deny = 2,

    /// <summary>Allows the operation.</summary>
    Allow = 3,
}

/// <summary>The resource pattern that an ACL applies to.</summary>
public readonly record struct AclResource(AclResourceType Type, string Name, AclPatternType Pattern = AclPatternType.Literal)
{
    /// <summary>Gets the cluster resource.</summary>
    public static AclResource Cluster => new(AclResourceType.Cluster, "kafka-cluster");
}

/// <summary>An ACL that allows or denies an operation for a principal. Deny takes precedence.</summary>
/// <param name="Principal">The principal, such as <c>User:alice</c>; <c>User:*</c> for all users.</param>
/// <param name="Host">
/// An IP address, or <c>*</c> for all hosts. ActorBroker also accepts CIDR ranges such as <c>10.0.0.0/8</c>.
/// </param>
public sealed record AclBinding(AclResource Resource, string Principal, AclOperation Operation, string Host = "*", AclPermission Permission = AclPermission.Allow);

/// <summary>Selects the ACLs that match all specified criteria. An empty filter matches every ACL.</summary>
public sealed record AclFilter
{
    /// <summary>Gets the resource type to match.</summary>
    public AclResourceType ResourceType { get; init; } = AclResourceType.Any;

    /// <summary>Gets the resource name to match; null matches any name.</summary>
    public string? ResourceName { get; init; }

    /// <summary>Gets the pattern type to match.</summary>
    public AclPatternType Pattern { get; init; } = AclPatternType.Any;

    /// <summary>Gets the principal to match; null matches any principal.</summary>
    public string? Principal { get; init; }

    /// <summary>Gets the host to match; null matches any host.</summary>
    public string? Host { get; init; }

    /// <summary>Gets the operation to match.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>Gets the permission type to match.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;

    /// <summary>Creates a filter that matches exactly the given ACL.</summary>
    public static AclFilter Of(AclBinding acl) => new()
    {
        ResourceType = acl.Resource.Type,
        ResourceName = acl.Resource.Name,
        Pattern = acl.Resource.Pattern,
        Principal = acl.Principal,
        Host = acl.Host,
        Operation = acl.Operation,
        Permission = acl.Permission,
    };
}

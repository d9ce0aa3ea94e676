namespace ActorBroker.Client;

/// <summary>What an ACL is about, with Kafka's numbers.</summary>
public enum AclResourceType : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>In filters: all.</summary>
    Any = 1,

    /// <summary>A topic.</summary>
    Topic = 2,

    /// <summary>A group of any type.</summary>
    Group = 3,

    /// <summary>What has no resource of its own.</summary>
    Cluster = 4,

    /// <summary>A transactional id.</summary>
    TransactionalId = 5,

    /// <summary>A token, by its id.</summary>
    DelegationToken = 6,

    /// <summary>A user, whose tokens others may make and see.</summary>
    User = 7,
}

/// <summary>How the name of a resource is meant.</summary>
public enum AclPatternType : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>In filters: this very name, literal or prefixed.</summary>
    Any = 1,

    /// <summary>In filters: all that concern a resource of this name.</summary>
    Match = 2,

    /// <summary>This name; <c>*</c> for every one.</summary>
    Literal = 3,

    /// <summary>All names that begin so.</summary>
    Prefixed = 4,
}

/// <summary>What is allowed or denied, with Kafka's numbers.</summary>
public enum AclOperation : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>In filters: whichever.</summary>
    Any = 1,

    /// <summary>Every operation.</summary>
    All = 2,

    /// <summary>Reading records; joining groups and committing.</summary>
    Read = 3,

    /// <summary>Writing records.</summary>
    Write = 4,

    /// <summary>Creating topics.</summary>
    Create = 5,

    /// <summary>Deleting.</summary>
    Delete = 6,

    /// <summary>Changing partitions, users, ACLs and the like.</summary>
    Alter = 7,

    /// <summary>Seeing that it is there, and how it is.</summary>
    Describe = 8,

    /// <summary>What nodes ask of each other.</summary>
    ClusterAction = 9,

    /// <summary>Seeing settings.</summary>
    DescribeConfigs = 10,

    /// <summary>Changing settings.</summary>
    AlterConfigs = 11,

    /// <summary>Getting a producer id; whoever may write to some topic may do it as well.</summary>
    IdempotentWrite = 12,

    /// <summary>Making delegation tokens for somebody.</summary>
    CreateTokens = 13,

    /// <summary>Seeing the delegation tokens of somebody.</summary>
    DescribeTokens = 14,

    /// <summary>Transactions that others decide about (KIP-939).</summary>
    TwoPhaseCommit = 15,
}

/// <summary>Whether something is allowed or denied.</summary>
public enum AclPermission : sbyte
{
    /// <summary>Newer than this client.</summary>
    Unknown = 0,

    /// <summary>In filters: both.</summary>
    Any = 1,

    /// <summary>It is denied, whatever else allows it.</summary>
    Deny = 2,

    /// <summary>It is allowed.</summary>
    Allow = 3,
}

/// <summary>The resources that an ACL is about.</summary>
public readonly record struct AclResource(AclResourceType Type, string Name, AclPatternType Pattern = AclPatternType.Literal)
{
    /// <summary>The only resource of its type.</summary>
    public static AclResource Cluster => new(AclResourceType.Cluster, "kafka-cluster");
}

/// <summary>One right that somebody has, or is denied. Denying counts more.</summary>
/// <param name="Principal">As <c>User:alice</c>; <c>User:*</c> for everybody.</param>
/// <param name="Host">An IP address, or <c>*</c> for all; ActorBroker also takes ranges as <c>10.0.0.0/8</c>.</param>
public sealed record AclBinding(AclResource Resource, string Principal, AclOperation Operation, string Host = "*", AclPermission Permission = AclPermission.Allow);

/// <summary>Which ACLs are meant: those that fit everything that is given.</summary>
public sealed record AclFilter
{
    /// <summary>The type of the resource.</summary>
    public AclResourceType ResourceType { get; init; } = AclResourceType.Any;

    /// <summary>The name of the resource; null for all.</summary>
    public string? ResourceName { get; init; }

    /// <summary>How the name is meant.</summary>
    public AclPatternType Pattern { get; init; } = AclPatternType.Any;

    /// <summary>Whose; null for everybody's.</summary>
    public string? Principal { get; init; }

    /// <summary>From where; null for all.</summary>
    public string? Host { get; init; }

    /// <summary>What may be done.</summary>
    public AclOperation Operation { get; init; } = AclOperation.Any;

    /// <summary>Allowed, denied, or both.</summary>
    public AclPermission Permission { get; init; } = AclPermission.Any;

    /// <summary>Exactly this one.</summary>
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

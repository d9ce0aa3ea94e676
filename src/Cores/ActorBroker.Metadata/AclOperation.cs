namespace ActorBroker.Metadata;

/// <summary>What may be done with a resource, with Kafka's numbers.</summary>
public enum AclOperation : sbyte
{
    /// <summary>In filters alone.</summary>
    Any = 1,

    /// <summary>In ACLs and filters: every operation that there is.</summary>
    All = 2,
    Read = 3,
    Write = 4,
    Create = 5,
    Delete = 6,
    Alter = 7,
    Describe = 8,
    ClusterAction = 9,
    DescribeConfigs = 10,
    AlterConfigs = 11,
    IdempotentWrite = 12,
    CreateTokens = 13,
    DescribeTokens = 14,
    TwoPhaseCommit = 15,
}

/// <summary>What rights are given on, with Kafka's numbers.</summary>
public enum ResourceType : sbyte
{
    /// <summary>In filters alone.</summary>
    Any = 1,
    Topic = 2,
    Group = 3,
    Cluster = 4,
    TransactionalId = 5,
    DelegationToken = 6,
    User = 7,
}

/// <summary>How the name of an ACL's resource is meant, with Kafka's numbers (KIP-290).</summary>
public enum AclPatternType : sbyte
{
    /// <summary>In filters alone: the name as it stands in the ACL, whatever its type.</summary>
    Any = 1,

    /// <summary>In filters alone: every ACL that counts for a resource of the name.</summary>
    Match = 2,

    /// <summary>The resource of that name; <c>*</c> for all.</summary>
    Literal = 3,

    /// <summary>All resources whose names begin so.</summary>
    Prefixed = 4,
}

/// <summary>What an ACL says, with Kafka's numbers.</summary>
public enum AclPermission : sbyte
{
    /// <summary>In filters alone.</summary>
    Any = 1,
    Deny = 2,
    Allow = 3,
}

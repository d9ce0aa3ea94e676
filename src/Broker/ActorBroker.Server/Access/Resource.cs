using ActorBroker.Protocol;

namespace ActorBroker.Server.Access;

/// <summary>One thing that somebody may have rights on.</summary>
public readonly record struct Resource(ResourceType Type, string Name)
{
    /// <summary>The only resource of its type.</summary>
    public static Resource Cluster { get; } = new(ResourceType.Cluster, "kafka-cluster");

    /// <summary>What a client is told that lacks a right on it.</summary>
    public ErrorCode Refusal => Type switch
    {
        ResourceType.Topic => ErrorCode.TopicAuthorizationFailed,
        ResourceType.Group => ErrorCode.GroupAuthorizationFailed,
        ResourceType.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        ResourceType.DelegationToken or ResourceType.User => ErrorCode.DelegationTokenAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };

    /// <summary>Gets whether it is a deleted topic under its hidden name, which no client may reach.</summary>
    internal bool IsHidden => Type == ResourceType.Topic && Model.HiddenTopicName.Matches(Name);

    public static Resource Topic(string name) => new(ResourceType.Topic, name);

    public static Resource Group(string id) => new(ResourceType.Group, id);

    public static Resource TransactionalId(string id) => new(ResourceType.TransactionalId, id);

    public static Resource DelegationToken(string id) => new(ResourceType.DelegationToken, id);

    public static Resource User(Principal principal) => new(ResourceType.User, principal.ToString());

    /// <summary>The operations that there are for a type of resource.</summary>
    public static IReadOnlyList<AclOperation> OperationsOf(ResourceType type) => type switch
    {
        ResourceType.Topic =>
        [
            AclOperation.Read, AclOperation.Write, AclOperation.Create, AclOperation.Delete, AclOperation.Alter, AclOperation.Describe,
            AclOperation.DescribeConfigs, AclOperation.AlterConfigs,
        ],
        ResourceType.Group => [AclOperation.Read, AclOperation.Delete, AclOperation.Describe, AclOperation.DescribeConfigs, AclOperation.AlterConfigs],
        ResourceType.Cluster =>
        [
            AclOperation.Create, AclOperation.Alter, AclOperation.Describe, AclOperation.ClusterAction, AclOperation.DescribeConfigs, AclOperation.AlterConfigs,
            AclOperation.IdempotentWrite,
        ],
        ResourceType.TransactionalId => [AclOperation.Write, AclOperation.Describe, AclOperation.TwoPhaseCommit],
        ResourceType.DelegationToken => [AclOperation.Describe],
        _ => [AclOperation.CreateTokens, AclOperation.DescribeTokens],
    };
}

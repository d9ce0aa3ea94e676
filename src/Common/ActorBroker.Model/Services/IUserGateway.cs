namespace ActorBroker.Model.Services;

/// <summary>A broker's knowledge of users: their current permissions and their limits. Implementations are thread-safe.</summary>
internal interface IUserGateway
{
    /// <summary>Gets the latest permissions that the node knows, also while it rejoins its cluster; null before it has served.</summary>
    IPermissionView? Permissions { get; }

    /// <summary>Returns a principal's max_queues; null if it has none.</summary>
    long? MaxQueuesOf(string principal);

    /// <summary>Counts a connection, unless the principal has reached max_connections.</summary>
    /// <returns>Why the connection must be closed; null if it is counted until <see cref="Disconnect"/>.</returns>
    string? Connect(string principal);

    void Disconnect(string principal);

    /// <summary>Counts one partition that the node creates or deletes for a caller against its controller_mutation_rate.</summary>
    /// <returns>The milliseconds after which a creation must try again; 0 if the partition is counted.</returns>
    /// <exception cref="IOException">The controller is unavailable.</exception>
    Task<int> TakeMutationAsync(CallerIdentity caller, bool isDeletion);

    /// <summary>Grants and revokes a principal's permissions in one change, and waits until this node has applied it.</summary>
    /// <param name="revoked">They are revoked for every host.</param>
    /// <exception cref="IOException">The controller is unavailable, or has rejected the change.</exception>
    Task ReplaceAclsAsync(string principal, IEnumerable<AclGrant> granted, IEnumerable<AclGrant> revoked);

    /// <summary>Returns the account against which a topic counts on this node; null if no limit applies.</summary>
    StorageAccount? StorageOfTopic(string topic);

    /// <summary>Returns a principal's account on this node; null if it has no limit, or stores nothing.</summary>
    StorageAccount? StorageOfUser(string principal);

    /// <summary>Sets the source of what principals use of a limit such as max_queues. It must not block.</summary>
    void ReportUsage(string quota, Func<IEnumerable<(string Principal, long Used)>> read);
}

/// <summary>An ACL that allows an operation. The numbers are Kafka's wire codes.</summary>
internal sealed record AclGrant(sbyte ResourceType, string Name, sbyte PatternType, string Host, sbyte Operation);

/// <summary>The ACLs and users. The object is replaced when either changes, so its results can be cached until then.</summary>
internal interface IPermissionView
{
    /// <summary>Returns whether the cluster has a SCRAM or PLAIN password for a principal.</summary>
    bool HasAccount(string principal);

    /// <summary>Returns what the metadata stores of a user's password; null if it has nothing for the mechanism.</summary>
    Security.ScramCredential? FindCredential(string user, Security.ScramMechanism mechanism);

    /// <summary>Returns the ACLs that name a principal.</summary>
    IEnumerable<(AclGrant Rule, bool IsAllowed)> ListAcls(string principal);

    /// <summary>Returns whether exactly this ACL exists.</summary>
    bool HasAcl(string principal, AclGrant rule, bool isAllowed);

    /// <summary>Checks a permission. The operation and the resource type are Kafka's wire codes.</summary>
    bool Allows(CallerIdentity caller, sbyte operation, sbyte resourceType, string name);

    /// <inheritdoc cref="INodeGateway.FindAcl"/>
    bool? FindAcl(CallerIdentity caller, sbyte operation, sbyte resourceType, string name);
}

using System.Net;
using ActorBroker.Metadata;
using ActorBroker.Model.Inventories;
using ActorBroker.Model.Security;

namespace ActorBroker.Server.Access;

/// <summary>Limits a connection to producing, to consuming or to both, by the rights of its shared access key.</summary>
/// <param name="services">Names the services' own topics, through which a client could gain more rights.</param>
/// <param name="acls">Null if the cluster has no ACLs.</param>
internal sealed class KeyAuthorizer(KeyRights rights, Inventory services, IAuthorizer? acls) : IAuthorizer
{
    public bool Allows(Principal principal, IPAddress host, AclOperation operation, Resource resource) =>
        FindDenial(operation, resource) is null && acls?.Allows(principal, host, operation, resource) != false;

    /// <summary>Returns why the key's rights do not cover an operation; null if they do.</summary>
    public string? FindDenial(AclOperation operation, Resource resource) =>
        Permits(operation, resource.Type) && !(resource.Type == ResourceType.Topic && services.IsInternal(resource.Name))
            ? null
            : $"the shared access key has only the rights {rights}";

    public bool AllowsOnAny(Principal principal, IPAddress host, AclOperation operation, ResourceType type) =>
        Permits(operation, type) && acls?.AllowsOnAny(principal, host, operation, type) != false;

    private bool Permits(AclOperation operation, ResourceType type) => rights.HasFlag((operation, type) switch
    {
        (AclOperation.Describe or AclOperation.DescribeConfigs, ResourceType.Topic) => KeyRights.None,
        (AclOperation.Write or AclOperation.IdempotentWrite, _) or (AclOperation.Describe, ResourceType.TransactionalId) => KeyRights.Send,
        (AclOperation.Read, _) or (AclOperation.Describe, ResourceType.Group) => KeyRights.Listen,
        _ => KeyRights.Manage,
    });
}

using System.Net;

namespace ActorBroker.Server.Access;

/// <summary>Authorizes the node's own connections. Unlike a missing authorizer, it leaves the ACL APIs enabled.</summary>
internal sealed class AllowAllAuthorizer : IAuthorizer
{
    public bool Allows(Principal principal, IPAddress host, AclOperation operation, Resource resource) => true;

    public bool AllowsOnAny(Principal principal, IPAddress host, AclOperation operation, ResourceType type) => true;
}

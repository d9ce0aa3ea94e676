using System.Net;
using ActorBroker.Server.Access;

namespace ActorBroker.Server.Tests.Access;

/// <summary>Gives everybody the rights that the test lists; at first none.</summary>
internal sealed class ListedRights : IAuthorizer
{
    public HashSet<(AclOperation Operation, Resource Resource)> Granted { get; } = [];

    public bool Allows(Principal principal, IPAddress host, AclOperation operation, Resource resource) =>
        principal == Principal.Anonymous && Granted.Contains((operation, resource));

    public bool AllowsOnAny(Principal principal, IPAddress host, AclOperation operation, ResourceType type) =>
        Granted.Any(right => right.Operation == operation && right.Resource.Type == type);
}

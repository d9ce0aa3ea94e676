using ActorBroker.Metadata;
using ActorBroker.Model.Services;
using ActorBroker.Server.Access;

namespace ActorBroker.Node.Gateway;

internal sealed partial class NodeGateway
{
    private volatile PrefixedGrants? grants;

    public bool HasGrant(CallerIdentity caller, sbyte operation, string prefix, string? name)
    {
        var acls = Image?.Acls ?? AclTable.Empty;
        if (grants is not { } known || known.Source != acls || known.Prefix != prefix)
        {
            var table = AclTable.Load(new(acls.All.Where(one => one.Value.ResourceName.StartsWith(prefix, StringComparison.Ordinal))));
            grants = known = new(acls, prefix, new(new(), () => table));
        }

        return name is null
            ? known.Authorizer.AllowsOnAny(Principal.Of(caller), caller.Address, (AclOperation)operation, ResourceType.Topic)
            : known.Authorizer.Allows(Principal.Of(caller), caller.Address, (AclOperation)operation, Resource.Topic(prefix + name));
    }

    public void AuditDenial(CallerIdentity caller, sbyte operation, string topic, string reason) =>
        current()?.Host.AccessOf(WithListener(caller).Listener!)
            .AuditDenial(caller, (AclOperation)operation, Resource.Topic(topic), reason);

    private sealed record PrefixedGrants(AclTable Source, string Prefix, StandardAuthorizer Authorizer);
}

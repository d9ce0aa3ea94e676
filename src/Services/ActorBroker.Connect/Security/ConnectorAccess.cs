using ActorBroker.Client;
using ActorBroker.Services.Runtime;

namespace ActorBroker.Connect.Security;

/// <summary>Decides which connectors a user may see and change. See docs/reference/connect.md.</summary>
/// <param name="caller">Null on a standalone worker, which has no ACLs.</param>
internal sealed class ConnectorAccess(Caller? caller)
{
    /// <summary>The start of a connector's name in ACLs. No topic can have such a name.</summary>
    private const string Prefix = "connector:";

    /// <param name="connector">Null for any connector.</param>
    public bool Allows(AclOperation operation, string? connector) => caller is null
        || caller.Allows(operation, AclResourceType.Cluster)
        || (connector is null
            ? caller.HasGrant(operation, Prefix, null) || caller.HasGrant(AclOperation.AlterConfigs, Prefix, null)
            : caller.HasGrant(operation, Prefix, connector) && caller.Allows(operation, AclResourceType.Topic, Prefix + connector));

    /// <inheritdoc cref="Allows"/>
    /// <exception cref="ServiceException">The permission is denied (403).</exception>
    public void Demand(AclOperation operation, string? connector)
    {
        if (Allows(operation, connector))
        {
            return;
        }

        var hint = $"Grant {operation} on the topic name {Prefix}{connector ?? "NAME"}, or on a prefix that starts with {Prefix}";
        if (connector is not null)
        {
            caller!.AuditDenial(operation, Prefix + connector, "no ACL on the connector or the cluster allows it");
            throw new ServiceException(
                403, "CLUSTER_AUTHORIZATION_FAILED", $"{caller.Principal} is not authorized for connector {connector}.", hint);
        }

        try
        {
            DemandWorker(operation);
        }
        catch (ServiceException error) when (error.Status == 403)
        {
            throw new ServiceException(error.Status, error.Error, error.Message, hint);
        }
    }

    /// <summary>Checks the permission for what a topic's records would reveal, even if the topic is empty.</summary>
    public void DemandRecords(string topic) => caller?.Demand(AclOperation.Read, AclResourceType.Topic, topic);

    /// <summary>Checks the permission for what affects all users' connectors.</summary>
    public void DemandWorker(AclOperation operation) => caller?.Demand(operation, AclResourceType.Cluster);
}

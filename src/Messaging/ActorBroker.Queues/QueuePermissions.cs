using ActorBroker.Client;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Queues;

/// <summary>
/// Checks RabbitMQ's permissions as Kafka ACLs on topic names: configure is Create or Delete, and write and read are
/// the same.
/// </summary>
/// <param name="node">The node of a connection, which can outlast the node's knowledge of the ACLs.</param>
internal sealed class QueuePermissions(Caller caller, IServiceNode? node = null)
{
    /// <summary>Checks a permission without writing to the audit log, for filtering lists.</summary>
    public bool AllowsQueue(AclOperation operation, EntityName name) =>
        caller.Allows(operation, AclResourceType.Topic, ResourceNames.OfQueue(name));

    /// <inheritdoc cref="AllowsQueue"/>
    public bool AllowsExchange(AclOperation operation, EntityName name) =>
        caller.Allows(operation, AclResourceType.Topic, ResourceNames.OfExchange(name));

    /// <summary>Returns whether a queue is another user's exclusive queue. A user who sees all connections also sees those.</summary>
    public bool IsHidden(QueueDefinition? queue) => queue is { Connection: not null }
        && queue.Creator != caller.Principal && !caller.Allows(AclOperation.Describe, AclResourceType.Cluster);

    /// <summary>Returns whether the user could delete an exchange with its bindings, and so may list and remove any of them.</summary>
    public bool OwnsExchange(EntityName name) => Exchanges.FindImplicit(name) is null && AllowsExchange(AclOperation.Delete, name);

    /// <exception cref="QueueException">The permission is denied.</exception>
    public void DemandQueue(AclOperation operation, EntityName name) => Demand(operation, ResourceNames.OfQueue(name), name.AsQueue);

    /// <inheritdoc cref="DemandQueue"/>
    public void DemandExchange(AclOperation operation, EntityName name) =>
        Demand(operation, ResourceNames.OfExchange(name), name.AsExchange);

    private void Demand(AclOperation operation, string resource, string description)
    {
        try
        {
            caller.Demand(operation, AclResourceType.Topic, resource);
        }
        catch (ServiceException error) when (error.Error == AdmittedUser.MissingRight)
        {
            throw new QueueException(QueueError.AccessRefused, error.Message);
        }
        catch (ServiceException)
        {
            // A node denies everything while it rejoins the cluster. Clients do not retry after a denial.
            if (node is not null && (!node.Health.IsReady || caller.Allows(operation, AclResourceType.Topic, resource)))
            {
                throw new QueueException(QueueError.Unavailable, $"failed to check access to {description}: the node is not ready");
            }

            var permission = operation is AclOperation.Write ? "write" : operation is AclOperation.Read ? "read" : "configure";
            var user = caller.Principal[(caller.Principal.IndexOf(':', StringComparison.Ordinal) + 1)..];
            throw new QueueException(
                QueueError.AccessRefused,
                $"{permission} access to {description} refused for user '{user}': it needs {operation} on topic {resource}");
        }
    }
}

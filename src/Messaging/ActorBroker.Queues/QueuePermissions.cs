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
    /// <summary>The name under which a user may route to any queue through the default exchange.</summary>
    private const string DefaultExchange = "amq.default";

    /// <summary>Checks a permission without writing to the audit log, for filtering lists.</summary>
    public bool AllowsQueue(AclOperation operation, EntityName name) =>
        caller.Allows(operation, AclResourceType.Topic, ResourceNames.OfQueue(name));

    /// <inheritdoc cref="AllowsQueue"/>
    public bool AllowsExchange(AclOperation operation, EntityName name) =>
        caller.Allows(operation, AclResourceType.Topic, ResourceOf(name));

    /// <exception cref="QueueException">The permission is denied.</exception>
    public void DemandQueue(AclOperation operation, EntityName name) => Demand(operation, ResourceNames.OfQueue(name), name.AsQueue);

    /// <inheritdoc cref="DemandQueue"/>
    public void DemandExchange(AclOperation operation, EntityName name) => Demand(operation, ResourceOf(name), name.AsExchange);

    private static string ResourceOf(EntityName exchange) =>
        ResourceNames.OfExchange(exchange.Name is "" ? exchange with { Name = DefaultExchange } : exchange);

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

using ActorBroker.Client;
using ActorBroker.Sql.Engine.Catalog;

namespace ActorBroker.Sql.Commands;

/// <summary>
/// Decides who may change the catalogue. The brokers enforce a query's own permissions; checking them here as well
/// fails the statement instead of the query.
/// </summary>
internal static class SqlPermissions
{
    public static bool CanSee(Caller caller, string author) =>
        caller.Principal == author || caller.Allows(AclOperation.DescribeConfigs, AclResourceType.Cluster);

    public static void DemandAdministrator(Caller caller) => caller.Demand(AclOperation.AlterConfigs, AclResourceType.Cluster);

    /// <param name="author">Null for an object that does not exist yet.</param>
    public static void DemandAuthor(Caller caller, string? author, string name)
    {
        try
        {
            if (author is not null && author != caller.Principal)
            {
                DemandAdministrator(caller);
            }
        }
        catch (ServiceException denied) when (denied.Status == 403)
        {
            throw new ServiceException(
                denied.Status, denied.Error, $"{caller.Principal} is not the author of {name}, and lacks AlterConfigs on the cluster.");
        }
    }

    public static void DemandReads(Caller caller, SqlCommand command) => DemandTopics(
        caller, AclOperation.Read, command.Query?.Plan.Sources.Select(static source => source.Topic) ?? [command.Source?.Topic]);

    public static void DemandChange(Caller caller, SqlLogState state, SqlCommand command)
    {
        if ((command.Source?.Name ?? command.DroppedSource) is { } source)
        {
            DemandAuthor(caller, state.SourceAuthors.GetValueOrDefault(source), source);
        }

        if (command.TypeName is { } type)
        {
            DemandAuthor(caller, state.TypeAuthors.GetValueOrDefault(type), type);
        }

        string?[] queries = [.. command.Terminated, .. command.Paused, .. command.Resumed, command.Query?.Id];
        foreach (var id in queries.OfType<string>())
        {
            DemandAuthor(caller, state.Deployments.GetValueOrDefault(id)?.Principal, id);
        }

        DemandTopics(caller, AclOperation.Write, [command.Query?.Plan.Sink?.Topic]);
        DemandTopics(caller, AclOperation.Delete, [command.TopicToDelete]);
    }

    public static void DemandRuntime(Caller caller, string applicationId, IReadOnlyList<string> internalTopics, bool isExactlyOnce)
    {
        caller.Demand(AclOperation.Read, AclResourceType.Group, applicationId);
        DemandTopics(caller, AclOperation.Read, internalTopics);
        DemandTopics(caller, AclOperation.Write, internalTopics);
        DemandTopics(caller, AclOperation.Delete, internalTopics);
        DemandTopics(caller, AclOperation.Create, caller.Allows(AclOperation.Create, AclResourceType.Cluster) ? [] : internalTopics);
        if (isExactlyOnce)
        {
            caller.Demand(AclOperation.Write, AclResourceType.TransactionalId, $"{applicationId}-");
        }
    }

    private static void DemandTopics(Caller caller, AclOperation operation, IEnumerable<string?> topics)
    {
        foreach (var topic in topics.OfType<string>())
        {
            caller.Demand(operation, AclResourceType.Topic, topic);
        }
    }
}

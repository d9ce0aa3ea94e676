using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Amqp.Management.Users;
using ActorBroker.Client;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Routes;

/// <summary>The routes for virtual hosts.</summary>
internal static class VirtualHostApi
{
    public static ManagementRoute[] Routes =>
    [
        ManagementRoute.List("vhosts", "Lists the virtual hosts.", ListAsync),
        new("GET", "vhosts/{vhost}", "Returns a virtual host.", GetAsync),
        new("PUT", "vhosts/{vhost}", "Creates or changes a virtual host.", PutAsync),
        new("DELETE", "vhosts/{vhost}", "Deletes a virtual host with all its queues and messages.", DeleteAsync),
        new("GET", "vhost-limits", "Returns an empty list, because virtual hosts have no limits.", ListLimitsAsync),
        new("GET", "vhost-limits/{vhost}", "Returns an empty list, because a virtual host has no limits.", ListLimitsAsync),
        new("PUT", "vhost-limits/{vhost}/{name}", "Accepts only a negative value, which means no limit.", ClearLimitAsync),
        new("DELETE", "vhost-limits/{vhost}/{name}", "Succeeds, because a virtual host has no limits.", ClearLimitAsync),
    ];

    public static VirtualHostDefinition DefinitionOf(TopologyState state, string name) =>
        state.VirtualHosts.GetValueOrDefault(name) ?? new(name);

    private static Task ListLimitsAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Describe);
        _ = call.Scope();
        return call.WriteAsync(new JsonArray());
    }

    private static async Task ClearLimitAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Alter);
        _ = call.Scope();
        if ((await call.ReadBodyAsync()).Integer("value", int.MinValue, int.MaxValue) >= 0)
        {
            throw new QueueException(
                QueueError.NotImplemented, $"A virtual host has no limits of its own. {ManagementErrors.AlternativeTo("limits")}");
        }

        call.RespondEmpty();
    }

    private static async Task ListAsync(ManagementCall call) =>
        await call.WriteListAsync(await ViewsAsync(call), static host => $"{host["name"]}", static host => host);

    private static async Task GetAsync(ManagementCall call) => await call.WriteAsync(call.SelectColumns((await ViewsAsync(call)).Single()));

    private static async Task<IEnumerable<JsonObject>> ViewsAsync(ManagementCall call)
    {
        if (call.Permissions.RabbitUser is null || call.HasVirtualHostInPath)
        {
            call.DemandCluster(AclOperation.Describe);
        }

        var seesAll = call.AllowsCluster(AclOperation.Describe);
        var (queues, stats) = (QueueApi.Visible(call), await call.Service.ListStatsAsync());
        var byHost = queues.ToLookup(static queue => queue.Name.VirtualHost, queue => stats.GetValueOrDefault(queue.Id));
        return call.Scope().Where(name => seesAll || call.Permissions.AllowsVirtualHost(name)).Select(name =>
        {
            var view = EntityJson.Export(DefinitionOf(call.State, name));
            view["tracing"] = false;
            return QueueApi.AddTotals(view, [.. byHost[name].OfType<QueueStats>()]);
        });
    }

    private static async Task PutAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Alter);
        var body = await call.ReadBodyAsync();
        if (body.Flag("tracing") == true || body.Flag("protected_from_deletion") == true)
        {
            throw new QueueException(QueueError.NotImplemented, "tracing and protection from deletion are not implemented");
        }

        await call.ChangeClusterAsync(EntityJson.ReadVirtualHost(call.VirtualHost, body, DefinitionOf(call.State, call.VirtualHost)));
        if (!call.State.HasVirtualHost(call.VirtualHost) && call.Permissions.RabbitUser is { } creator)
        {
            await new RabbitAccounts(call).SetAsync(RabbitPermission.Full(call.VirtualHost, creator.Name));
        }

        call.RespondToPut(call.State.HasVirtualHost(call.VirtualHost));
    }

    private static async Task DeleteAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Alter);
        if (call.Scope().Single() is VirtualHostDefinition.Default)
        {
            throw QueueException.Invalid("the default virtual host '/' cannot be deleted");
        }

        // The node deletes the queues' topics, so the caller must be allowed to delete each queue.
        var permissions = call.ElevateAdministrator().Permissions;
        foreach (var name in call.State.Queues.Keys.Where(name => name.VirtualHost == call.VirtualHost))
        {
            permissions.DemandQueue(AclOperation.Delete, name);
        }

        // The permissions must survive a deletion that is going to be rejected.
        if (call.State.Queues.Values.FirstOrDefault(one => one.Name.VirtualHost == call.VirtualHost && call.Service.Shared.IsProtected(one))
            is { } kept)
        {
            throw QueueException.Protected(kept);
        }

        foreach (var permission in call.State.Permissions.Values.Where(one => one.VirtualHost == call.VirtualHost))
        {
            await new RabbitAccounts(call).DeleteAsync(permission);
        }

        await call.ChangeClusterAsync(new VirtualHostDefinition(call.VirtualHost), isDeletion: true);
        call.RespondEmpty();
    }
}

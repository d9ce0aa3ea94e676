using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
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
    ];

    public static VirtualHostDefinition DefinitionOf(TopologyState state, string name) =>
        state.VirtualHosts.GetValueOrDefault(name) ?? new(name);

    private static async Task ListAsync(ManagementCall call) =>
        await call.WriteListAsync(await ViewsAsync(call), static host => $"{host["name"]}", static host => host);

    private static async Task GetAsync(ManagementCall call) => await call.WriteAsync(call.SelectColumns((await ViewsAsync(call)).Single()));

    private static async Task<IEnumerable<JsonObject>> ViewsAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Describe);
        var (queues, stats) = (QueueApi.Visible(call), await call.Service.ListStatsAsync());
        var byHost = queues.ToLookup(static queue => queue.Name.VirtualHost, queue => stats.GetValueOrDefault(queue.Id));
        return call.Scope().Select(name =>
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
        foreach (var name in call.State.Queues.Keys.Where(name => name.VirtualHost == call.VirtualHost))
        {
            call.Permissions.DemandQueue(AclOperation.Delete, name);
        }

        await call.ChangeClusterAsync(new VirtualHostDefinition(call.VirtualHost), isDeletion: true);
        call.RespondEmpty();
    }
}

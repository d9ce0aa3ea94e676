using System.Reflection;
using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Queues;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Routes;

/// <summary>The overview and the nodes.</summary>
internal static class NodeApi
{
    /// <summary>The release of RabbitMQ whose behavior is implemented. Frameworks choose features by it.</summary>
    public const string RabbitVersion = RabbitIdentity.Version;

    public const string Product = "ActorBroker";

    public static string? ProductVersion { get; } =
        typeof(NodeApi).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion.Split('+')[0];

    public static ManagementRoute[] Routes =>
    [
        new("GET", "overview", "Returns the versions, and the totals of what the caller may see.",
            GetOverviewAsync) { Query = ["columns"] },
        new("GET", "whoami", "Returns the caller.", WhoAmIAsync),
        new("GET", "cluster-name", "Returns the cluster's id.",
            static call => call.WriteAsync(new JsonObject { ["name"] = call.Service.Context.ClusterId })),
        new("GET", "feature-flags", "Lists the feature flags that frameworks check.", ListFeatureFlagsAsync),
        ManagementRoute.List("nodes", "Lists the brokers, including those that are down.", ListNodesAsync),
        new("GET", "nodes/{name}", "Returns a broker.", GetNodeAsync) { Query = ["memory"] },
        new("GET", "nodes/{name}/memory", "Returns what a broker's memory is used for, in bytes.", static async call =>
            await call.WriteAsync(new JsonObject { ["memory"] = (await FindNodeAsync(call)).DescribeMemory() })),
        new("GET", "nodes/{name}/memory/relative", "Returns what a broker's memory is used for, in percent.", static async call =>
            await call.WriteAsync(new JsonObject { ["memory"] = (await FindNodeAsync(call)).DescribeMemoryShares() })),
    ];

    private static async Task GetOverviewAsync(ManagementCall call)
    {
        var (context, queues) = (call.Service.Context, QueueApi.Visible(call));
        var listing = ConnectionApi.VisibleAsync(call);
        var (all, clients) = (await call.Service.ListStatsAsync(), await listing);
        var stats = StatsOf(queues);
        var totals = QueueApi.AddTotals([], stats);
        var view = new JsonObject
        {
            ["management_version"] = RabbitVersion, ["rabbitmq_version"] = RabbitVersion, ["product_name"] = Product,
            ["product_version"] = ProductVersion, ["cluster_name"] = context.ClusterId, ["node"] = EntityJson.NodeName(context.NodeId),
            ["rates_mode"] = "basic", ["disable_stats"] = false, ["enable_queue_totals"] = true, ["default_queue_type"] = "classic",
            ["exchange_types"] = new JsonArray(
            [
                .. Exchanges.Types
                    .Select(
                        static type => new JsonObject { ["name"] = type, ["description"] = $"AMQP {type} exchange", ["enabled"] = true }),
            ]),
            ["message_stats"] = QueueApi.CountersOf(stats),
            ["erlang_version"] = "", ["contexts"] = new JsonArray(), ["listeners"] = new JsonArray(),
            ["queue_totals"] = totals,
            ["object_totals"] = new JsonObject
            {
                ["connections"] = clients.Count, ["channels"] = clients.Sum(static client => client.Channels.Length),
                ["consumers"] = stats.Sum(static one => one.Consumers), ["exchanges"] = ExchangeApi.Visible(call).Count(),
                ["queues"] = queues.Count, ["queues_down"] = queues.Count - stats.Count,
            },
        };
        if (call.AllowsCluster(AclOperation.Describe))
        {
            totals["messages_delayed"] =
                StatsOf(call.State.Queues.Values.Where(static queue => queue.Kind == QueueKind.Delay))
                .Sum(static one => one.Ready + one.PendingDeadLetters);
            view["listeners"] = new JsonArray(
            [
                .. ProtocolListener.Of(context).Select(static listener => listener.Describe()),
            ]);
        }

        await call.WriteAsync(call.SelectColumns(view));

        List<QueueStats> StatsOf(IEnumerable<QueueDefinition> some) =>
            [.. some.Select(queue => all.GetValueOrDefault(queue.Id)).OfType<QueueStats>()];
    }

    private static Task WhoAmIAsync(ManagementCall call) => call.WriteAsync(new JsonObject
    {
        ["name"] = ManagementCall.UserOf(call.Caller.Principal),
        ["tags"] = call.Permissions.RabbitUser is { } user ? UserApi.TagsOf(user) : new JsonArray(
            call.AllowsCluster(AclOperation.Alter) ? "administrator"
            : call.AllowsCluster(AclOperation.Describe) ? "monitoring"
            : "management"),
    });

    private static Task ListFeatureFlagsAsync(ManagementCall call)
    {
        (string Name, string Description)[] flags =
        [
            ("implicit_default_bindings", "Every queue is bound to the default exchange"),
            ("quorum_queue", "Queues of type quorum"),
            ("stream_queue", "Streams over AMQP 0-9-1, and at-least-once dead lettering"),
            ("virtual_host_metadata", "A description and a default queue type for each virtual host"),
        ];
        return call.WriteAsync(new JsonArray(
        [
            .. flags.Select(static flag => new JsonObject
            {
                ["name"] = flag.Name, ["desc"] = flag.Description, ["doc_url"] = "", ["state"] = "enabled", ["stability"] = "required",
                ["provided_by"] = "actorbroker",
            }),
        ]));
    }

    private static async Task ListNodesAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Describe);
        var nodes = await MonitoredNode.ReadAsync(call);
        await call.WriteListAsync(nodes, static node => node.Name, static node => node.Describe());
    }

    private static async Task GetNodeAsync(ManagementCall call)
    {
        var node = await FindNodeAsync(call);
        var view = node.Describe();
        if (call.QueryFlag("memory"))
        {
            view["memory"] = node.DescribeMemory();
        }

        await call.WriteAsync(view);
    }

    private static Task<MonitoredNode> FindNodeAsync(ManagementCall call)
    {
        call.DemandCluster(AclOperation.Describe);
        return MonitoredNode.FindAsync(call, call.Request.Route("name"));
    }
}

using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management.Common;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Amqp.Management.Routes;

/// <summary>The health checks. Each responds with 200, or with 503 and a reason.</summary>
internal static class HealthApi
{
    private const string Leaderless = "health/checks/quorum-queues-without-elected-leaders";
    private const string LeaderlessSummary = "Fails while a durable queue has no leader.";
    private const string NoListener = "No active listener";
    private const int QuorumTimeoutMs = 3000;

    public static ManagementRoute[] Routes =>
    [
        new("GET", "aliveness-test/{vhost}", "Checks that a virtual host exists.", static call =>
            call.State.HasVirtualHost(call.VirtualHost)
                ? CheckAsync(call, true, "")
                : throw QueueException.NoVirtualHost(call.VirtualHost)),
        new("GET", "healthchecks/node", "Fails unless the node is ready.", CheckReadyAsync),
        new("GET", "healthchecks/node/{name}", "Fails while a broker is down.", static async call =>
            await CheckAsync(call, (await MonitoredNode.FindAsync(call, call.Request.Route("name"))).IsRunning, "nodedown")),
        new("GET", "health/checks/alarms", "Fails while any node has an alarm, or any queue blocks its publishers.", static call =>
            CheckAlarmsAsync(call, only: null)),
        new("GET", "health/checks/local-alarms", "Fails while this node has an alarm, or a queue on it blocks its publishers.",
            static call => CheckAlarmsAsync(call, call.Service.Context.NodeId)),
        new("GET", "health/checks/virtual-hosts", "Fails if some definitions are unreadable.", static call =>
            CheckAsync(call, call.State.InvalidRecords == 0, "some definitions are not valid; run actorbroker doctor")),
        new("GET", "health/checks/is-in-service", "Fails unless the node is ready.", CheckReadyAsync),
        new("GET", "health/checks/metadata-store/initialized", "Fails unless the node has current metadata.", CheckReadyAsync),
        new("GET", "health/checks/metadata-store/initialized/with-data", "Fails unless the node has current metadata.", CheckReadyAsync),
        new("GET", "health/checks/ready-to-serve-clients", "Fails unless the node accepts AMQP clients.", static call =>
            CheckAsync(call, ListenersOf(call).Any(static one => one.IsAmqp), NoListener)),
        new("GET", "health/checks/below-node-connection-limit", "Fails while the node has reached amqp.max-connections.", static call =>
            CheckAsync(call, !ListenersOf(call).Any(static one => one.IsAmqp && one.Port.IsFull), "amqp.max-connections is reached")),
        new("GET", "health/checks/port-listener/{port}", "Fails unless a messaging protocol or this API listens on a port.", static call =>
            CheckAsync(call, ListenersOf(call).Any(one => $"{one.Port.Address.Port}" == call.Request.Route("port")), NoListener)),
        new("GET", "health/checks/protocol-listener/{protocol}", "Fails unless each protocol of a list has a listener.",
            CheckProtocolsAsync),
        new("GET", "health/checks/certificate-expiration/{within}/{unit}", "Fails if a listener's certificate expires within a period.",
            CheckCertificatesAsync),
        new("GET", "health/checks/reached-target-cluster-size", "Fails while a registered broker is down.", static call =>
            CheckAsync(call, call.Service.Context.Node.Brokers.All(call.Service.Context.LiveBrokers.Contains), "some brokers are down")),
        new("GET", "health/checks/node-is-quorum-critical", "Fails if stopping this node would stop a queue or the metadata quorum.",
            CheckQuorumAsync),
        new("GET", $"{Leaderless}/all-vhosts", LeaderlessSummary, CheckLeadersAsync),
        new("GET", $"{Leaderless}/all-vhosts/pattern/{{pattern}}", LeaderlessSummary, CheckLeadersAsync),
        new("GET", $"{Leaderless}/vhost/{{vhost}}", LeaderlessSummary, CheckLeadersAsync),
        new("GET", $"{Leaderless}/vhost/{{vhost}}/pattern/{{pattern}}", LeaderlessSummary, CheckLeadersAsync),
    ];

    private static IEnumerable<ProtocolListener> ListenersOf(ManagementCall call) => ProtocolListener.Of(call.Service.Context);

    private static Task CheckReadyAsync(ManagementCall call) =>
        CheckAsync(call, call.Service.Context.Node.Health.IsReady, "the node is not ready");

    private static Task CheckProtocolsAsync(ManagementCall call) =>
        CheckAsync(call, call.Request.Route("protocol").Split(',').All(name => ListenersOf(call).Any(one => one.Speaks(name))), NoListener);

    private static async Task CheckAlarmsAsync(ManagementCall call, int? only)
    {
        var reading = MonitoredNode.ReadAsync(call, only);
        var stats = only is null ? (await call.Service.ListStatsAsync()).Values : call.Service.Hosts.Active.Select(static one => one.Stats);
        var nodes = await reading;
        JsonNode[] alarms =
        [
            .. nodes.Where(static node => node.HasMemoryAlarm).Select(static node => Alarm(node, "memory")),
            .. nodes.Where(static node => node.HasDiskAlarm).Select(static node => Alarm(node, "disk")),
        ];
        var isBlocked = stats.Any(static one => one.IsBlocked);
        var reason = isBlocked ? "a queue blocks its publishers" : "a node is short of memory or disk space";
        await CheckAsync(call, !isBlocked && alarms is [], $"{reason}; run actorbroker doctor", ("alarms", alarms));

        static JsonObject Alarm(MonitoredNode node, string resource) => new() { ["node"] = node.Name, ["resource"] = resource };
    }

    private static Task CheckCertificatesAsync(ManagementCall call)
    {
        var unitDays = call.Request.Route("unit") switch
        {
            "days" => 1,
            "weeks" => 7,
            "months" => 365.25 / 12,
            "years" => 365.25,
            _ => throw QueueException.Invalid("the unit must be days, weeks, months or years"),
        };
        if (!int.TryParse(call.Request.Route("within"), NumberStyles.None, CultureInfo.InvariantCulture, out var count))
        {
            throw QueueException.Invalid("the period must be a whole number");
        }

        var now = call.Service.Context.Time.GetUtcNow();
        var expired = ListenersOf(call).Where(one => (one.Port.CertificateExpiry - now)?.TotalDays < count * unitDays).Select(static one =>
        {
            var view = one.Describe();
            view["certfile_expires_on"] = one.Port.CertificateExpiry!.Value.UtcDateTime.ToString("u", CultureInfo.InvariantCulture);
            return view;
        }).ToArray();
        return CheckAsync(call, expired is [], "certificates expire within the period", ("expired", expired));
    }

    private static async Task CheckQuorumAsync(ManagementCall call)
    {
        var context = call.Service.Context;
        var critical = call.State.Queues.Values.Where(queue => DependsOnThisNode(queue.Topic)).ToList();
        var reason = critical is not [] ? "some queues would stop accepting messages without this node"
            : DependsOnThisNode(context.Options.Queues.Topic) ? "the definitions could not be changed without this node"
            : await IsCriticalVoterAsync(call) ? "the metadata quorum would lose its majority without this node"
            : null;
        await CheckAsync(call, reason is null, reason ?? "", ("queues", DescribeVisible(call, critical)));

        bool DependsOnThisNode(string? topic) => topic is not null && context.Node.ReplicasOf(topic)?.DependsOn(context.NodeId) == true;
    }

    /// <summary>A quorum that does not respond counts as critical. Like a single replica, a single voter does not.</summary>
    private static async Task<bool> IsCriticalVoterAsync(ManagementCall call)
    {
        var context = call.Service.Context;
        using var timeout = context.Time.Timeout(QuorumTimeoutMs, call.Request.Cancellation);
        try
        {
            return context.Options.Cluster.IsClustered
                && await context.Self.Admin.DescribeQuorumAsync(timeout.Token) is { Voters.Count: > 1 } quorum
                && !quorum.HasMajorityWithout([context.NodeId]);
        }
        catch (Exception error) when (error is KafkaException or IOException or OperationCanceledException)
        {
            return true;
        }
    }

    private static Task CheckLeadersAsync(ManagementCall call)
    {
        var scope = call.Scope();
        var matches = call.Request.Http.Request.RouteValues.ContainsKey("pattern")
            ? ListResponse.CreateRegexFilter("pattern", call.Request.Route("pattern"), call.Service.Context.Time)
            : static _ => true;
        var leaderless = call.State.Queues.Values
            .Where(queue => queue is { Topic: not null, Kind.IsInternal: false } && scope.Contains(queue.Name.VirtualHost))
            .Where(queue => call.Service.Outlets.Queues.Locate(queue) < 0 && IsVisible(call, queue) && matches(queue.Name.Name))
            .ToList();
        return CheckAsync(call, leaderless is [], "some queues have no leader", ("queues", DescribeVisible(call, leaderless)));
    }

    private static bool IsVisible(ManagementCall call, QueueDefinition queue) =>
        call.Permissions.AllowsQueue(AclOperation.Describe, queue.Name) && !call.Permissions.IsHidden(queue);

    private static JsonNode[] DescribeVisible(ManagementCall call, List<QueueDefinition> queues) =>
    [
        .. queues.Where(queue => !queue.Kind.IsInternal && IsVisible(call, queue)).Select(static queue => new JsonObject
        {
            ["name"] = queue.Name.Name,
            ["readable_name"] = queue.Name.AsQueue,
            ["virtual_host"] = queue.Name.VirtualHost,
            ["type"] = queue.Type,
        }),
    ];

    /// <param name="details">A field that lists what has failed.</param>
    private static Task CheckAsync(ManagementCall call, bool isHealthy, string reason, (string Name, JsonNode[] Items)? details = null)
    {
        if (isHealthy)
        {
            return call.WriteAsync(new JsonObject { ["status"] = "ok" });
        }

        var view = new JsonObject { ["status"] = "failed", ["reason"] = reason };
        if (details is var (name, items))
        {
            view[name] = new JsonArray(items);
        }

        call.Response.StatusCode = 503;
        return call.WriteAsync(view);
    }
}

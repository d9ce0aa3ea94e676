using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>The v3 routes that describe the cluster and its brokers.</summary>
internal static class V3ClusterRoutes
{
    private const string Brokers = V3Scope.Root + "/brokers";

    public static ServiceRoute[] For(RestNode node) =>
    [
        V3Scope.Many(node, "/v3/clusters", "KafkaCluster", static async scope => [await ClusterAsync(scope).ConfigureAwait(false)]),
        V3Scope.One(node, V3Scope.Root, "Describes the cluster.", ClusterAsync),
        .. V3Scope.Collection(node, V3Scope.Root + "/broker-configs", "/{name}", "KafkaClusterConfig", DefaultsAsync, ("name", "name")),
        .. V3Scope.Collection(node, Brokers, "/{broker}", "KafkaBroker", BrokersAsync, ("broker", "broker_id")),
        .. V3Scope.Collection(node, Brokers + "/{broker}/configs", "/{name}", "KafkaBrokerConfig", ConfigsAsync, ("name", "name")),
        V3Scope.Many(node, Brokers + "/{broker}/partition-replicas", "KafkaReplica", ReplicasAsync),
    ];

    private static async Task<JsonObject> ClusterAsync(V3Scope scope) => scope.Resource("KafkaCluster", "", "", new()
    {
        ["controller"] = scope.BrokerLink((await scope.Request.ClusterAsync().ConfigureAwait(false)).ControllerId),
        ["brokers"] = scope.Link("/brokers"),
        ["broker_configs"] = scope.Link("/broker-configs"),
        ["consumer_groups"] = scope.Link("/consumer-groups"),
        ["topics"] = scope.Link("/topics"),
        ["partition_reassignments"] = scope.Link("/topics/-/partitions/-/reassignment"),
    });

    private static async Task<IEnumerable<JsonObject>> DefaultsAsync(V3Scope scope) =>
        (await scope.Request.ConfigsAsync(ConfigResource.Broker(null)).ConfigureAwait(false)).Select(
            entry => scope.Config("KafkaClusterConfig", "/broker-configs", "/broker-config", entry, new() { ["config_type"] = "BROKER" }));

    private static async Task<IEnumerable<JsonObject>> BrokersAsync(V3Scope scope) =>
        (await scope.Request.ClusterAsync().ConfigureAwait(false)).Brokers.Select(broker =>
            scope.Resource("KafkaBroker", $"/brokers/{broker.NodeId}", $"/broker={broker.NodeId}", new()
            {
                ["broker_id"] = broker.NodeId,
                ["host"] = broker.Host,
                ["port"] = broker.Port,
                ["rack"] = broker.Rack,
                ["configs"] = scope.Link($"/brokers/{broker.NodeId}/configs"),
                ["partition_replicas"] = scope.Link($"/brokers/{broker.NodeId}/partition-replicas"),
            }));

    private static async Task<IEnumerable<JsonObject>> ConfigsAsync(V3Scope scope)
    {
        var brokers = await SelectAsync(scope).ConfigureAwait(false);
        List<JsonObject> configs = [];
        foreach (var id in brokers)
        {
            configs.AddRange((await scope.Request.ConfigsAsync(ConfigResource.Broker(id)).ConfigureAwait(false)).Select(
                entry => scope.Config(
                    "KafkaBrokerConfig", $"/brokers/{id}/configs", $"/broker={id}/config", entry, new() { ["broker_id"] = id })));
        }

        return configs;
    }

    private static async Task<IEnumerable<JsonObject>> ReplicasAsync(V3Scope scope)
    {
        var brokers = await SelectAsync(scope).ConfigureAwait(false);
        return from topic in await scope.Request.TopicsAsync().ConfigureAwait(false)
               from partition in topic.Partitions
               from id in partition.Replicas.Intersect(brokers)
               select V3TopicRoutes.Replica(scope, topic.Name, partition, id);
    }

    /// <summary>Returns the route's broker, or all brokers for <c>-</c>.</summary>
    private static async Task<int[]> SelectAsync(V3Scope scope)
    {
        var wanted = scope.Request.Route("broker");
        var cluster = await scope.Request.ClusterAsync().ConfigureAwait(false);
        int[] ids = [.. cluster.Brokers.Select(static broker => broker.NodeId).Where(id => wanted == "-" || wanted == $"{id}")];
        return ids.Length > 0 ? ids : throw scope.NotFound();
    }
}

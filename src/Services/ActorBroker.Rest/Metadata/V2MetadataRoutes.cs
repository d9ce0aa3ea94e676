using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>The v2 routes that describe brokers, topics and partitions.</summary>
internal static class V2MetadataRoutes
{
    public static ServiceRoute[] Routes =>
    [
        Get("", "Returns an empty object, for checking the connection.", static async request =>
        {
            await request.DemandAnyPermissionAsync().ConfigureAwait(false);
            return new JsonObject();
        }),
        Get("/brokers", "Lists the broker ids.", static async request =>
        {
            await request.DemandAnyPermissionAsync().ConfigureAwait(false);
            var cluster = await request.ClusterAsync().ConfigureAwait(false);
            return new JsonObject { ["brokers"] = cluster.Brokers.ToJson(static broker => broker.NodeId) };
        }),
        Get("/topics", "Lists the topic names.", static async request =>
        {
            await request.DemandAnyPermissionAsync().ConfigureAwait(false);
            return (await request.TopicsAsync().ConfigureAwait(false)).ToJson(static topic => topic.Name);
        }),
        Get("/topics/{topic}", "Describes a topic and its settings.", static async request =>
        {
            var topic = await request.TopicAsync().ConfigureAwait(false);
            var configs = await request.ConfigsAsync(ConfigResource.Topic(topic.Name)).ConfigureAwait(false);
            return new JsonObject
            {
                ["name"] = topic.Name,
                ["configs"] = new JsonObject(configs.Select(static entry => KeyValuePair.Create(entry.Name, (JsonNode?)entry.Value))),
                ["partitions"] = topic.Partitions.ToJson(Describe),
            };
        }),
        Get("/topics/{topic}/partitions", "Lists a topic's partitions.",
            static async request => (await request.TopicAsync().ConfigureAwait(false)).Partitions.ToJson(Describe)),
        Get("/topics/{topic}/partitions/{partition}", "Describes a partition.",
            static async request => Describe(await request.PartitionAsync().ConfigureAwait(false))),
        Get("/topics/{topic}/partitions/{partition}/offsets", "Returns a partition's offset range.", static async request =>
        {
            var (_, start, end) = await request.RangeAsync().ConfigureAwait(false);
            return new JsonObject { ["beginning_offset"] = start, ["end_offset"] = end };
        }),
    ];

    private static ServiceRoute Get(string path, string summary, Func<ServiceRequest, Task<JsonNode>> query) =>
        new("GET", path, summary, async request =>
            await request.RespondAsync(await query(request).ConfigureAwait(false), RestJson.Default.JsonNode).ConfigureAwait(false));

    private static JsonObject Describe(PartitionDescription partition) => new()
    {
        ["partition"] = partition.Partition,
        ["leader"] = partition.Leader,
        ["replicas"] = partition.Replicas.ToJson(
            id => new JsonObject { ["broker"] = id, ["leader"] = id == partition.Leader, ["in_sync"] = partition.Isr.Contains(id) }),
    };
}

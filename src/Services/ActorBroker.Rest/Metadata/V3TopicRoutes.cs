using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>The v3 routes that describe topics, partitions and replicas.</summary>
internal static class V3TopicRoutes
{
    private const string Topics = V3Scope.Root + "/topics";
    private const string Partitions = Topics + "/{topic}/partitions";

    private static readonly AclOperation[] Operations =
    [
        AclOperation.Read, AclOperation.Write, AclOperation.Create, AclOperation.Delete, AclOperation.Alter, AclOperation.Describe,
        AclOperation.DescribeConfigs, AclOperation.AlterConfigs,
    ];

    public static ServiceRoute[] For(RestNode node) =>
    [
        V3Scope.Many(node, Topics, "KafkaTopic",
            static async scope => (await scope.Request.TopicsAsync().ConfigureAwait(false)).Select(topic => Topic(scope, topic))),
        V3Scope.One(node, Topics + "/{topic}", "Describes a topic.",
            static async scope => Topic(scope, await scope.Request.TopicAsync().ConfigureAwait(false))),
        .. V3Scope.Collection(node, Topics + "/{topic}/configs", "/{name}", "KafkaTopicConfig",
            static scope => ConfigsAsync(scope, scope.Request.Route("topic")), ("name", "name")),
        V3Scope.Many(node, Topics + "/-/configs", "KafkaTopicConfig", AllConfigsAsync),
        .. V3Scope.Collection(node, Partitions, "/{partition}", "KafkaPartition", PartitionsAsync, ("partition", "partition_id")),
        .. V3Scope.Collection(
            node, Partitions + "/{partition}/replicas", "/{broker}", "KafkaReplica", ReplicasAsync, ("broker", "broker_id")),
        V3Scope.One(node, Partitions + "/{partition}/offset", "Returns a partition's offset range.", OffsetsAsync),
        V3Scope.Many(node, Topics + "/-/partitions/-/reassignment", "KafkaReassignment", ReassignmentsAsync),
        V3Scope.Many(node, Partitions + "/-/reassignment", "KafkaReassignment", ReassignmentsAsync),
        V3Scope.One(node, Partitions + "/{partition}/reassignment", "Describes a partition's reassignment.",
            static async scope => (await ReassignmentsAsync(scope).ConfigureAwait(false)).FirstOrDefault() ?? throw scope.NotFound()),
    ];

    public static string PathOf(TopicPartition partition) => $"/topics/{partition.Topic}/partitions/{partition.Partition}";

    public static JsonObject Replica(V3Scope scope, string topic, PartitionDescription partition, int id) =>
        OfPartition(scope, "KafkaReplica", new(topic, partition.Partition), $"/replicas/{id}", $"/replica={id}", new()
        {
            ["broker_id"] = id,
            ["is_leader"] = id == partition.Leader,
            ["is_in_sync"] = partition.Isr.Contains(id),
            ["broker"] = scope.BrokerLink(id),
        });

    private static JsonObject OfPartition(V3Scope scope, string kind, TopicPartition partition, string path, string name, JsonObject fields)
    {
        fields.Insert(0, "topic_name", partition.Topic);
        fields.Insert(1, "partition_id", partition.Partition);
        return scope.Resource(kind, PathOf(partition) + path, $"/topic={partition.Topic}/partition={partition.Partition}{name}", fields);
    }

    private static JsonObject Topic(V3Scope scope, TopicDescription topic)
    {
        var (request, path) = (scope.Request, $"/topics/{topic.Name}");
        var listsOperations = (request.Query("include_authorized_operations") ?? request.Query("includeAuthorizedOperations")) == "true";
        return scope.Resource("KafkaTopic", path, $"/topic={topic.Name}", new()
        {
            ["topic_name"] = topic.Name,
            ["is_internal"] = topic.IsInternal,
            ["replication_factor"] = topic.Partitions is [var first, ..] ? first.Replicas.Count : 0,
            ["partitions_count"] = topic.Partitions.Count,
            ["partitions"] = scope.Link(path + "/partitions"),
            ["configs"] = scope.Link(path + "/configs"),
            ["partition_reassignments"] = scope.Link(path + "/partitions/-/reassignment"),
            ["authorized_operations"] = Operations
                .Where(operation => listsOperations && request.Caller.Allows(operation, AclResourceType.Topic, topic.Name))
                .ToJson(static operation => JsonNamingPolicy.SnakeCaseUpper.ConvertName(operation.ToString())),
        });
    }

    private static async Task<IEnumerable<JsonObject>> ConfigsAsync(V3Scope scope, string topic) =>
        (await scope.Request.ConfigsAsync(ConfigResource.Topic(topic)).ConfigureAwait(false)).Select(entry =>
            scope.Config(
                "KafkaTopicConfig", $"/topics/{topic}/configs", $"/topic={topic}/config", entry, new() { ["topic_name"] = topic }));

    private static async Task<IEnumerable<JsonObject>> AllConfigsAsync(V3Scope scope)
    {
        List<JsonObject> configs = [];
        foreach (var topic in await scope.Request.TopicsAsync().ConfigureAwait(false))
        {
            if (scope.Request.Caller.Allows(AclOperation.DescribeConfigs, AclResourceType.Topic, topic.Name))
            {
                configs.AddRange(await ConfigsAsync(scope, topic.Name).ConfigureAwait(false));
            }
        }

        return configs;
    }

    private static async Task<IEnumerable<JsonObject>> PartitionsAsync(V3Scope scope)
    {
        var topic = await scope.Request.TopicAsync().ConfigureAwait(false);
        var names = topic.AllPartitions();
        return topic.Partitions.Zip(names, (state, partition) => OfPartition(scope, "KafkaPartition", partition, "", "", new()
        {
            ["leader"] = state.Leader < 0 ? null : scope.Link($"{PathOf(partition)}/replicas/{state.Leader}"),
            ["replicas"] = scope.Link(PathOf(partition) + "/replicas"),
            ["reassignment"] = scope.Link(PathOf(partition) + "/reassignment"),
        }));
    }

    private static async Task<IEnumerable<JsonObject>> ReplicasAsync(V3Scope scope)
    {
        var partition = await scope.Request.PartitionAsync().ConfigureAwait(false);
        return partition.Replicas.Select(id => Replica(scope, scope.Request.Route("topic"), partition, id));
    }

    private static async Task<JsonObject> OffsetsAsync(V3Scope scope)
    {
        var (partition, start, end) = await scope.Request.RangeAsync().ConfigureAwait(false);
        return OfPartition(
            scope, "KafkaPartitionWithOffsets", partition, "/offset", "/offset",
            new() { ["earliest_offset"] = start, ["latest_offset"] = end });
    }

    private static async Task<IEnumerable<JsonObject>> ReassignmentsAsync(V3Scope scope)
    {
        var request = scope.Request;
        bool Matches(string name, object value) => !request.Http.Request.RouteValues.ContainsKey(name) || request.Route(name) == $"{value}";

        return (await request.Caller.Admin.Partitions.ListReassignmentsAsync(request.Cancellation).ConfigureAwait(false))
            .Where(move => Matches("topic", move.Partition.Topic) && Matches("partition", move.Partition.Partition))
            .Select(move => OfPartition(scope, "KafkaReassignment", move.Partition, "/reassignment", "/reassignment", new()
            {
                ["adding_replicas"] = move.Adding.ToJson(static id => id),
                ["removing_replicas"] = move.Removing.ToJson(static id => id),
                ["replicas"] = scope.Link(PathOf(move.Partition) + "/replicas"),
            }));
    }
}

using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>The queries behind the v2 and v3 metadata routes. They run as the caller, and are never cached.</summary>
internal static class ClusterQueries
{
    /// <summary>Rejects a caller that may describe neither the cluster nor any topic or group.</summary>
    public static async Task DemandAnyPermissionAsync(this ServiceRequest request)
    {
        var caller = request.Caller;
        if (!caller.Allows(AclOperation.Describe, AclResourceType.Cluster)
            && (await request.TopicsAsync().ConfigureAwait(false)).Count == 0
            && (await caller.Admin.ListGroupsAsync(cancellation: request.Cancellation).ConfigureAwait(false)).Count == 0)
        {
            caller.Demand(AclOperation.Describe, AclResourceType.Cluster);
        }
    }

    public static Task<ClusterDescription> ClusterAsync(this ServiceRequest request) =>
        request.Caller.Admin.DescribeClusterAsync(request.Cancellation);

    public static Task<IReadOnlyList<TopicDescription>> TopicsAsync(this ServiceRequest request) =>
        request.Caller.Admin.ListTopicsAsync(cancellation: request.Cancellation);

    public static async Task<TopicDescription> TopicAsync(this ServiceRequest request)
    {
        var topic = (await request.Caller.Admin.DescribeTopicsAsync([request.Topic(AclOperation.Describe)], request.Cancellation)
            .ConfigureAwait(false))[0];
        RestErrors.ThrowIfFailed(topic);
        return topic;
    }

    public static async Task<PartitionDescription> PartitionAsync(this ServiceRequest request)
    {
        var topic = await request.TopicAsync().ConfigureAwait(false);
        var index = request.Partition(topic);
        return topic.Partitions.First(partition => partition.Partition == index);
    }

    public static async Task<(TopicPartition Partition, long Start, long End)> RangeAsync(this ServiceRequest request)
    {
        var partition = new TopicPartition(request.Route("topic"), (await request.PartitionAsync().ConfigureAwait(false)).Partition);
        var start = await request.OffsetAsync(partition, OffsetSpec.Earliest).ConfigureAwait(false);
        return (partition, start, await request.OffsetAsync(partition, OffsetSpec.Latest).ConfigureAwait(false));
    }

    public static async Task<IEnumerable<ConfigEntry>> ConfigsAsync(this ServiceRequest request, ConfigResource resource)
    {
        var found = (await request.Caller.Admin.DescribeConfigsAsync([resource], cancellation: request.Cancellation)
            .ConfigureAwait(false))[0];
        KafkaException.ThrowIf(found.Error, found.Message);
        return found.Entries.OrderBy(static entry => entry.Name, StringComparer.Ordinal);
    }

    public static JsonArray ToJson<T>(this IEnumerable<T> items, Func<T, JsonNode?> convert) => new([.. items.Select(convert)]);
}

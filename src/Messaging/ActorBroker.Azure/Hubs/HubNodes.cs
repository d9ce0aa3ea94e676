using System.Globalization;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Hubs;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Hubs;

/// <summary>Attaches links to Kafka topics, and answers Event Hubs' management requests. See docs/reference/event-hubs.md.</summary>
/// <remarks>Call it in the connection's mailbox. It checks the user's ACLs, but not the scope of a token.</remarks>
internal static class HubNodes
{
    private const int MaxGroupLength = 256;
    private const string EpochProperty = "com.microsoft:epoch";
    private const string IdempotentCapability = "com.microsoft:idempotent-producer";

    /// <summary>Returns whether a path's first segment names a topic.</summary>
    public static bool Exists(LinkUser user, string path) => Hub.Resolve(user.Context, path.Split('/', 2)[0]) is not null;

    /// <summary>Opens <c>HUB</c> or <c>HUB/Partitions/ID</c> for sending. Any other path is a missing entity.</summary>
    public static LinkTarget OpenTarget(LinkUser user, string path, Attach request)
    {
        var segments = path.Split('/');
        if (segments is [_, var publishers, _] && Is(publishers, "Publishers"))
        {
            throw ConditionException.Unsupported("Publisher policies are not supported. Send to the event hub with a partition key.");
        }

        var isPartition = segments is [_, var partitions, _] && Is(partitions, "Partitions");
        var hub = Hub.Open(user, isPartition ? segments[0] : path, AclOperation.Write);
        return request.DesiredCapabilities?.Contains(new Symbol(IdempotentCapability)) == true
            ? throw ConditionException.Unsupported("Event Hubs' idempotent producer is not supported. Turn that option off.")
            : new HubSink(hub, isPartition ? hub.ParsePartition(segments[2]).Partition : null);
    }

    /// <summary>Opens <c>HUB</c> or <c>HUB/ConsumerGroups/GROUP/Partitions/ID</c> for receiving. Any other path is missing.</summary>
    public static Task<LinkSource> OpenSourceAsync(LinkUser user, string path, ISourceLink link)
    {
        var given = link.Request.Properties.Find(EpochProperty);
        var epoch = given is null ? (long?)null : MapLookup.AsInteger(given) ?? throw Invalid($"{EpochProperty} must be an integer.");
        if (path.Split('/') is not [var name, var groups, { Length: > 0 and <= MaxGroupLength } group, var partitions, var id]
            || !Is(groups, "ConsumerGroups") || !Is(partitions, "Partitions"))
        {
            var whole = Hub.Open(user, path, AclOperation.Read);
            return epoch is null
                ? new HubSource(whole, link, null, null, null).OpenAsync()
                : throw Invalid($"An epoch needs a partition. Receive from {path}/ConsumerGroups/GROUP/Partitions/ID.");
        }

        var hub = Hub.Open(user, name, AclOperation.Read);
        var partition = hub.ParsePartition(id);
        var claim = new PartitionClaim(
            user.Queues.Peers, user.Queues.HubLeaders, user.Context.Time, partition,
            new(hub.TopicId, partition.Partition, group.ToLowerInvariant(), epoch));
        return new HubSource(hub, link, partition, claim, new(hub, partition, group.ToLowerInvariant())).OpenAsync();
    }

    /// <summary>Describes a hub or a partition.</summary>
    public static async Task<NodeResponse> ManageAsync(LinkUser user, ManagementRequest request)
    {
        var type = request.Text("type");
        if (request.Operation != "READ" || type is not ("com.microsoft:eventhub" or "com.microsoft:partition"))
        {
            throw ConditionException.Unsupported($"The management operation '{request.Operation}' on '{type}' is not supported.");
        }

        var hub = Hub.Open(user, request.Text("name") ?? throw Invalid("The request has no name."), AclOperation.Describe);
        Map body = new() { ["name"] = hub.Topic, ["type"] = type };
        if (type == "com.microsoft:eventhub")
        {
            // Kafka does not record when a topic was created.
            var ids = Enumerable.Range(0, hub.PartitionCount).Select(static id => id.ToString(CultureInfo.InvariantCulture)).ToArray();
            (body["created_at"], body["partition_count"], body["partition_ids"]) = (DateTime.UnixEpoch, ids.Length, ids);

            // Go's SDK requires it. 1 means that the hub has no geo-replication.
            body["georeplication_factor"] = 1;
            return new(body);
        }

        // The last event's time is in its record, which a user who may only send cannot read.
        var partition = hub.ParsePartition(request.Text("partition") ?? $"{request.Properties.Find("partition")}");
        var tail = await PartitionTail.ReadAsync(hub.NodeClient, partition, null, null, user.Context.Stopping);
        body["partition"] = partition.Partition.ToString(CultureInfo.InvariantCulture);
        body["begin_sequence_number"] = tail.LastMs is null ? tail.LastOffset : tail.Start;
        body["is_partition_empty"] = tail.LastMs is null;
        return new(tail.Describe(body, static name => name));
    }

    private static bool Is(string segment, string keyword) => segment.Equals(keyword, StringComparison.OrdinalIgnoreCase);

    private static ConditionException Invalid(string description) => new(Conditions.ArgumentError, description);
}

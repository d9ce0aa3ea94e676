using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Http;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Protocol;
using ActorBroker.Rest.Common;

namespace ActorBroker.Rest.Metadata;

/// <summary>The v3 routes that describe consumer groups, their members and their lag.</summary>
internal static class V3GroupRoutes
{
    private const string Groups = V3Scope.Root + "/consumer-groups";
    private const string Consumers = Groups + "/{group}/consumers";
    private const string ByPartition = "/{topic}/partitions/{partition}";

    private static readonly (string, string)[] PartitionKeys = [("topic", "topic_name"), ("partition", "partition_id")];

    public static ServiceRoute[] For(RestNode node) =>
    [
        V3Scope.Many(node, Groups, "KafkaConsumerGroup", GroupsAsync),
        V3Scope.One(node, Groups + "/{group}", "Describes a consumer group.",
            static async scope => Group(scope, await DescribeAsync(scope).ConfigureAwait(false))),
        .. V3Scope.Collection(node, Consumers, "/{consumer}", "KafkaConsumer", ConsumersAsync, ("consumer", "consumer_id")),
        .. V3Scope.Collection(
            node, Consumers + "/{consumer}/assignments", ByPartition, "KafkaConsumerAssignment", AssignmentsAsync, PartitionKeys),
        .. V3Scope.Collection(node, Groups + "/{group}/lags", ByPartition, "KafkaConsumerLag", LagsAsync, PartitionKeys),
        V3Scope.One(node, Groups + "/{group}/lag-summary", "Returns a group's total and maximum lag.", SummaryAsync),
    ];

    private static string PathOf(GroupDescription group) => $"/consumer-groups/{Uri.EscapeDataString(group.GroupId)}";

    private static string PathOf(GroupMember member) => $"/consumers/{Uri.EscapeDataString(member.MemberId)}";

    private static string PathOf(TopicPartition partition) => $"/{partition.Topic}/partitions/{partition.Partition}";

    private static JsonObject OfGroup(V3Scope scope, string kind, GroupDescription group, string path, string name, JsonObject fields)
    {
        fields.Insert(0, "consumer_group_id", group.GroupId);
        return scope.Resource(kind, PathOf(group) + path, $"/consumer-group={group.GroupId}{name}", fields);
    }

    private static async Task<GroupDescription> DescribeAsync(V3Scope scope)
    {
        var request = scope.Request;
        var group = (await request.Caller.Admin.DescribeGroupsAsync([request.Route("group")], request.Cancellation)
            .ConfigureAwait(false))[0];
        KafkaException.ThrowIf(group.Error);
        return group.State != GroupDescription.Dead ? group : throw scope.NotFound();
    }

    private static async Task<IEnumerable<JsonObject>> GroupsAsync(V3Scope scope)
    {
        var (admin, cancellation) = (scope.Request.Caller.Admin, scope.Request.Cancellation);
        var listed = await admin.ListGroupsAsync(types: ["classic", "consumer"], cancellation: cancellation).ConfigureAwait(false);
        var ids = listed.Select(static group => group.GroupId)
            .Where(id => scope.Request.Caller.Allows(AclOperation.Describe, AclResourceType.Group, id));
        return (await admin.DescribeGroupsAsync(ids, cancellation).ConfigureAwait(false))
            .Where(static group => group.Error == ErrorCode.None).Select(group => Group(scope, group));
    }

    private static JsonObject Group(V3Scope scope, GroupDescription group) => OfGroup(scope, "KafkaConsumerGroup", group, "", "", new()
    {
        ["is_simple"] = group is { Type: "classic", ProtocolType: "" },
        ["partition_assignor"] = group.Assignor,
        ["state"] = JsonNamingPolicy.SnakeCaseUpper.ConvertName(group.State),
        ["type"] = group.Type.ToUpperInvariant(),
        ["coordinator"] = scope.BrokerLink(group.Coordinator.NodeId),
        ["consumers"] = scope.Link(PathOf(group) + "/consumers"),
        ["lag_summary"] = scope.Link(PathOf(group) + "/lag-summary"),
    });

    private static async Task<IEnumerable<JsonObject>> ConsumersAsync(V3Scope scope)
    {
        var group = await DescribeAsync(scope).ConfigureAwait(false);
        return group.Members.Select(member => OfGroup(scope, "KafkaConsumer", group, PathOf(member), $"/consumer={member.MemberId}", new()
        {
            ["consumer_id"] = member.MemberId,
            ["instance_id"] = member.InstanceId,
            ["client_id"] = member.ClientId,
            ["assignments"] = scope.Link($"{PathOf(group)}{PathOf(member)}/assignments"),
        }));
    }

    private static async Task<IEnumerable<JsonObject>> AssignmentsAsync(V3Scope scope)
    {
        var group = await DescribeAsync(scope).ConfigureAwait(false);
        var member = group.Members.FirstOrDefault(member => member.MemberId == scope.Request.Route("consumer")) ?? throw scope.NotFound();
        return member.Assignment.Select(partition => OfGroup(
            scope, "KafkaConsumerAssignment", group, $"{PathOf(member)}/assignments{PathOf(partition)}",
            $"/consumer={member.MemberId}/assignment={partition.Topic}/partition={partition.Partition}", new()
            {
                ["consumer_id"] = member.MemberId,
                ["topic_name"] = partition.Topic,
                ["partition_id"] = partition.Partition,
                ["partition"] = scope.Link(V3TopicRoutes.PathOf(partition)),
                ["lag"] = scope.Link($"{PathOf(group)}/lags{PathOf(partition)}"),
            }));
    }

    private static async Task<IEnumerable<JsonObject>> LagsAsync(V3Scope scope)
    {
        var group = await DescribeAsync(scope).ConfigureAwait(false);
        return (await MeasureAsync(scope.Request, group).ConfigureAwait(false)).Select(lag => OfGroup(
            scope, "KafkaConsumerLag", group, $"/lags{PathOf(lag.Partition)}",
            $"/lag={lag.Partition.Topic}/partition={lag.Partition.Partition}", new()
            {
                ["topic_name"] = lag.Partition.Topic,
                ["partition_id"] = lag.Partition.Partition,
                ["consumer_id"] = lag.Member?.MemberId ?? "",
                ["instance_id"] = lag.Member?.InstanceId,
                ["client_id"] = lag.Member?.ClientId ?? "",
                ["current_offset"] = lag.Committed,
                ["log_end_offset"] = lag.End,
                ["lag"] = lag.Records,
            }));
    }

    private static async Task<JsonObject> SummaryAsync(V3Scope scope)
    {
        var group = await DescribeAsync(scope).ConfigureAwait(false);
        var lags = await MeasureAsync(scope.Request, group).ConfigureAwait(false);
        var max = lags.FirstOrDefault() ?? throw RestErrors.Create(404, $"Group {group.GroupId} has no committed offsets.");
        return OfGroup(scope, "KafkaConsumerGroupLagSummary", group, "/lag-summary", "/lag-summary", new()
        {
            ["max_lag"] = max.Records,
            ["total_lag"] = lags.Sum(static lag => lag.Records),
            ["max_lag_consumer_id"] = max.Member?.MemberId ?? "",
            ["max_lag_consumer"] = max.Member is null ? null : scope.Link(PathOf(group) + PathOf(max.Member)),
            ["max_lag_client_id"] = max.Member?.ClientId ?? "",
            ["max_lag_instance_id"] = max.Member?.InstanceId,
            ["max_lag_topic_name"] = max.Partition.Topic,
            ["max_lag_partition_id"] = max.Partition.Partition,
            ["max_lag_partition"] = scope.Link(V3TopicRoutes.PathOf(max.Partition)),
        });
    }

    /// <summary>Returns the lag of each partition with a committed offset, largest first.</summary>
    private static async Task<List<MemberLag>> MeasureAsync(ServiceRequest request, GroupDescription group)
    {
        var offsets = await request.Caller.Admin.ListGroupOffsetsAsync(group.GroupId, cancellation: request.Cancellation)
            .ConfigureAwait(false);
        var committed = offsets
            .Where(item => item.Offset >= 0 && !QueueServiceOptions.IsHubOrigin(group.GroupId, item.Partition.Topic)).ToList();
        var ends = await request.OffsetsAsync(committed.Select(static item => item.Partition), OffsetSpec.Latest).ConfigureAwait(false);
        var measured = (await request.Caller.Admin.Lag.TryDescribeAsync(group.GroupId, request.Cancellation).ConfigureAwait(false))
            ?.Partitions.ToDictionary(static partition => partition.Partition);
        var lags = committed.Select(item => new MemberLag(
            item.Partition, item.Offset, ends[item.Partition],
            measured?.GetValueOrDefault(item.Partition)?.Records ?? Math.Max(0, ends[item.Partition] - item.Offset),
            group.Members.FirstOrDefault(member => member.Assignment.Contains(item.Partition))));
        return [.. lags.OrderByDescending(static lag => lag.Records)];
    }

    private sealed record MemberLag(TopicPartition Partition, long Committed, long End, long Records, GroupMember? Member);
}

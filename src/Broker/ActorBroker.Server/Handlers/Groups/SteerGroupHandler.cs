using System.Text.Json;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Groups;
using ActorBroker.Coordinators;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using ActorBroker.Server.Network;

namespace ActorBroker.Server.Handlers;

/// <summary>
/// SteerGroup, version 0: ActorBroker's private API that pauses, resumes and moves a running group. A broker that is not the
/// coordinator names it. A change needs AlterConfigs on the group, and a skip also Read on its topic and Write on the topic for the
/// copies. Errors: GROUP_ID_NOT_FOUND, UNKNOWN_TOPIC_OR_PARTITION, INVALID_REQUEST, UNSUPPORTED_VERSION before the upgrade is
/// finalized, and those of coordinators.
/// </summary>
internal sealed class SteerGroupHandler(Broker broker, GroupCoordinators groups) : AsyncApiHandler<SteerGroupRequest>(0, 0)
{
    private const int MaxArgumentBytes = 1 << 20;
    private const int MaxTerms = 1_000;
    private const int MaxRequestLength = 1_000;

    public override IReadOnlyList<Need> Needs { get; } =
    [
        Checks(AclOperation.AlterConfigs, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Group),
        Checks(AclOperation.Describe, ResourceType.Topic),
        Checks(AclOperation.Read, ResourceType.Topic),
        Checks(AclOperation.Write, ResourceType.Topic),
    ];

    protected override async ValueTask<IApiResponse?> HandleAsync(RequestContext context, SteerGroupRequest request)
    {
        if (Parse(request.Json) is not { } arguments)
        {
            return Failed(
                ErrorCode.InvalidRequest, $"The arguments are not valid, or exceed {MaxArgumentBytes} bytes or {MaxTerms} topics.");
        }

        if ((Authorize(context, arguments) ?? CheckLevel(arguments)) is { } rejection)
        {
            return rejection;
        }

        var (id, action) = (arguments.Group, arguments.Action);
        var isQueue = broker.Cluster.Image.OwnerOf(id) is { IsQueue: true };
        var coordinator = groups.LeaderOf(id);
        if (!isQueue && groups.PartitionOf(id) < 0)
        {
            return NotFound(id);
        }

        if (!isQueue && coordinator != broker.NodeId)
        {
            return coordinator == NodeId.None
                ? Failed(ErrorCode.CoordinatorNotAvailable, null)
                : Succeeded(new() { Coordinator = coordinator.Value });
        }

        var reply = isQueue ? null : await AskAsync(arguments with { Action = SteeringAction.Describe }).ConfigureAwait(false);
        if (reply is { Status: null })
        {
            return reply.Error == CoordinatorError.GroupIdNotFound ? NotFound(id) : Failed(reply.Error.ToErrorCode(), null);
        }

        if (CheckPartitions(arguments) is { } unknown)
        {
            return unknown;
        }

        reply = reply is null or { Status.IsShared: true } ? null
            : action == SteeringAction.Describe ? reply
            : await AskAsync(arguments).ConfigureAwait(false);
        var (error, message, status, isChanged) = reply is null
            ? await new SharedPauses(broker, groups).SteerAsync(arguments, isQueue).ConfigureAwait(false)
            : (reply.Error.ToErrorCode(), reply.Message, reply.Status, reply.IsChanged);
        return error != ErrorCode.None
            ? Failed(error, message)
            : Succeeded(Restrict(context, status!), isChanged ? (id, DescribeChange(arguments)) : null);
    }

    private static SteerGroupResponse Failed(ErrorCode error, string? message) => new() { ErrorCode = error, ErrorMessage = message };

    private static SteerGroupResponse NotFound(string group) => Failed(ErrorCode.GroupIdNotFound, $"Group {group} does not exist.");

    private static SteerGroupResponse Succeeded(SteeringStatus status, (string, string)? audit = null) =>
        new() { Json = JsonSerializer.SerializeToUtf8Bytes(status, SteeringJson.Default.SteeringStatus), Audit = audit };

    private static SteeringArguments? Parse(byte[] json)
    {
        try
        {
            var arguments = json.Length > MaxArgumentBytes
                ? null
                : JsonSerializer.Deserialize(json, SteeringJson.Default.SteeringArguments);
            return arguments switch
            {
                null => null,
                { Action: SteeringAction.Describe or SteeringAction.Pause or SteeringAction.Resume } =>
                    arguments.Partitions.Named.Count() <= MaxTerms ? arguments with { Move = null } : null,
                { Move: { Request.Length: <= MaxRequestLength, Offsets: [_, ..] offsets } move }
                    when Enum.IsDefined(arguments.Action)
                        && offsets.All(static one => one is { Offset: >= 0, Partition.Topic: not null }) =>
                    arguments with { Partitions = move.ToSelection() },
                _ => null,
            };
        }
        catch (Exception error) when (error is JsonException or ArgumentException)
        {
            return null;
        }
    }

    private static SteerGroupResponse? Authorize(RequestContext context, SteeringArguments arguments)
    {
        var group = Resource.Group(arguments.Group);
        if (!(arguments.Action == SteeringAction.Describe && context.Allows(AclOperation.Describe, group))
            && context.Check(AclOperation.AlterConfigs, group) is var error and not ErrorCode.None)
        {
            return Failed(error, $"Steering group {arguments.Group} needs AlterConfigs on the group.");
        }

        return arguments.Move is not { IsSkip: true } skip ? null
            : Require(AclOperation.Read, skip.Offsets[0].Partition.Topic) ?? Require(AclOperation.Write, skip.CopyTopic);

        SteerGroupResponse? Require(AclOperation operation, string? topic) =>
            topic is not null && context.Check(operation, Resource.Topic(topic)) is var denial and not ErrorCode.None
                ? Failed(denial, $"A skip needs {operation} on topic {topic}.")
                : null;
    }

    /// <summary>Removes the offsets of topics that the caller may not describe.</summary>
    private static SteeringStatus Restrict(RequestContext context, SteeringStatus status) => status with
    {
        Committed = [.. status.Committed.Where(offset => context.Allows(AclOperation.Describe, Resource.Topic(offset.Partition.Topic)))],
    };

    private static string DescribeChange(SteeringArguments arguments) => arguments.Action switch
    {
        SteeringAction.Pause => $"paused: {arguments.Partitions.Describe()}",
        SteeringAction.Resume => $"resumed: {arguments.Partitions.Describe()}",
        SteeringAction.Begin => $"started: {arguments.Move!.Request}",
        SteeringAction.Apply => (arguments.Move!.IsSkip ? "records skipped: " : "offsets set: ") + string.Join(", ", arguments.Move.Offsets
            .Select(static one => $"{one.Partition} {(one.Expected is { } from ? $"from {from} " : "")}to {one.Offset}")),
        _ => $"ended: {arguments.Move!.Request}",
    };

    private SteerGroupResponse? CheckLevel(SteeringArguments arguments) =>
        arguments.Action != SteeringAction.Describe && broker.Cluster.Image.LevelOf(Feature.ServicesVersion) < SteerGroupApi.Level
            ? Failed(
                ErrorCode.UnsupportedVersion,
                $"Steering a group needs {SteerGroupApi.Feature} {SteerGroupApi.Level}. Upgrade all nodes, and run actorbroker features "
                + "finalize.")
            : null;

    /// <summary>A deleted topic can still be resumed, and its move be ended.</summary>
    private SteerGroupResponse? CheckPartitions(SteeringArguments arguments) => (
        from named in arguments.Partitions.Named
        let count = broker.Cluster.Image.FindTopic(named.Topic)?.Partitions.Count
        where arguments.Action is SteeringAction.Pause or SteeringAction.Begin or SteeringAction.Apply
            || (arguments.Action == SteeringAction.Resume && count is not null)
        select count is null ? Failed(ErrorCode.UnknownTopicOrPartition, $"Topic {named.Topic} does not exist.")
            : named.Partitions.Any(partition => partition >= count)
                ? Failed(ErrorCode.UnknownTopicOrPartition, $"Topic {named.Topic} has no partition {named.Partitions.Max()}.")
            : null).FirstOrDefault(static failure => failure is not null);

    private Task<GroupReply.Steered> AskAsync(SteeringArguments arguments)
    {
        var image = broker.Cluster.Image;
        return groups.AskAsync<GroupReply.Steered>(
            arguments.Group,
            new GroupRequest.Steer(CoordinatorCall.NextToken(), arguments.Action, arguments.Partitions, arguments.Move)
            {
                TopicIds = arguments.Partitions.Named.ToDictionary(
                    static named => named.Topic, named => image.FindTopic(named.Topic)?.Id ?? TopicId.Zero),
            });
    }
}

using System.Collections.Immutable;
using ActorBroker.Coordination.Assignors;
using ActorBroker.Coordination.StreamsGroups;
using Request = ActorBroker.Protocol.Messages.StreamsGroupHeartbeatRequest;

namespace ActorBroker.Server.Streams;

/// <summary>What a heartbeat of a streams group says, in the domain's terms.</summary>
internal static class StreamsRequests
{
    private const int JoinEpoch = 0;
    private const int LeaveForAWhileEpoch = -2;

    /// <summary>Null when the fields fit together, else Kafka's sentence on what does not.</summary>
    public static string? ProblemOf(Request request) => Unsupported(request)
        ?? (request.MemberId.Length == 0 ? "MemberId can't be empty."
        : request.GroupId.Length == 0 ? "GroupId can't be empty."
        : request.InstanceId is { } instanceId && string.IsNullOrWhiteSpace(instanceId) ? "InstanceId can't be empty."
        : (DuplicateIn(request.TaskOffsets) ?? DuplicateIn(request.TaskEndOffsets)) is { } duplicate ? duplicate
        : request.RackId?.Length == 0 ? "RackId can't be empty."
        : request.MemberEpoch switch
        {
            JoinEpoch when request.RebalanceTimeoutMs == -1 => "RebalanceTimeoutMs must be provided in first request.",
            JoinEpoch when request.ActiveTasks is not { Count: 0 } => "ActiveTasks must be empty when (re-)joining.",
            JoinEpoch when request.StandbyTasks is not { Count: 0 } => "StandbyTasks must be empty when (re-)joining.",
            JoinEpoch when request.WarmupTasks is not { Count: 0 } => "WarmupTasks must be empty when (re-)joining.",
            JoinEpoch when request.Topology is null => "Topology must be non-null when (re-)joining.",
            LeaveForAWhileEpoch when request.InstanceId is null => "InstanceId can't be null.",
            < LeaveForAWhileEpoch => $"MemberEpoch is {request.MemberEpoch}, but must be greater than or equal to -2.",
            _ when (request.ActiveTasks ?? request.StandbyTasks ?? request.WarmupTasks) is not null && (request.ActiveTasks is null || request.StandbyTasks is null || request.WarmupTasks is null) =>
                "If one task-type is non-null, all must be non-null.",
            not JoinEpoch when request.Topology is not null => "Topology can only be provided when (re-)joining.",
            _ => null,
        });

    /// <summary>The state of a part has as many partitions as the part has tasks: a client does not choose. Null when it does not try.</summary>
    public static string? ProblemOfChangelogs(Request request) =>
        request.Topology?.Subtopologies.SelectMany(static part => part.StateChangelogTopics).FirstOrDefault(static topic => topic.Partitions != 0) is { } topic
            ? $"Changelog topic {topic.Name} must have an undefined partition count, but it is set to {topic.Partitions}."
            : null;

    /// <summary>All topics that a topology names.</summary>
    public static IEnumerable<string> TopicsOf(Request.TopologyData? topology) => (topology?.Subtopologies ?? []).SelectMany(static part =>
        part.SourceTopics.Concat(part.RepartitionSinkTopics).Concat(part.RepartitionSourceTopics.Concat(part.StateChangelogTopics).Select(static topic => topic.Name))).Distinct();

    /// <summary>Null when there is none. Parts are in the order of their ids, whatever the client's.</summary>
    public static StreamsTopology? ToTopology(Request.TopologyData? topology) => topology is null ? null : new StreamsTopology(topology.Epoch,
    [
        .. topology.Subtopologies.OrderBy(static part => part.SubtopologyId, StringComparer.Ordinal).Select(static part => new Subtopology(
            part.SubtopologyId, [.. part.SourceTopics], [.. part.SourceTopicRegex], [.. part.StateChangelogTopics.Select(ToTopic)], [.. part.RepartitionSinkTopics], [.. part.RepartitionSourceTopics.Select(ToTopic)],
            [.. part.CopartitionGroups.Select(static group => new CopartitionGroup([.. group.SourceTopics], [.. group.SourceTopicRegex], [.. group.RepartitionSourceTopics]))])),
    ]);

    /// <summary>Null when the member does not say what it owns.</summary>
    public static StreamsTasks? ToOwned(Request request) =>
        request is { ActiveTasks: { } active, StandbyTasks: { } standby, WarmupTasks: { } warmup } ? new StreamsTasks(ToTasks(active), ToTasks(standby), ToTasks(warmup)) : null;

    /// <summary>Returns the offsets by task; null if the member did not report them.</summary>
    public static Dictionary<TaskId, long>? ToOffsets(List<Request.TaskOffset>? offsets) =>
        offsets?.ToDictionary(static task => new TaskId(task.SubtopologyId, task.Partition), static task => task.Offset);

    private static string? DuplicateIn(List<Request.TaskOffset>? offsets) => offsets
        ?.CountBy(static task => new TaskId(task.SubtopologyId, task.Partition))
        .Where(static task => task.Value > 1)
        .Select(static task => $"Task offsets contain a duplicate entry for subtopology {task.Key.Subtopology} and partition {task.Key.Partition}.")
        .FirstOrDefault();

    private static string? Unsupported(Request request) =>
        request.Topology?.Subtopologies.Exists(static part =>
            part.SourceTopicRegex.Count > 0) is true ? "Regular expressions for source topics are not supported yet."
        : null;

    private static StreamsTopic ToTopic(Request.TopicInfo topic) =>
        new(topic.Name, topic.Partitions, topic.ReplicationFactor, [.. topic.TopicConfigs.Select(static config => KeyValuePair.Create(config.Key, config.Value))]);

    private static ImmutableSortedSet<TaskId> ToTasks(List<Request.TaskIds> parts) => [.. parts.SelectMany(static part => part.Partitions.Select(partition => new TaskId(part.SubtopologyId, partition)))];
}

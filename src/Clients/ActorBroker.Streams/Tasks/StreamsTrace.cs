using ActorBroker.Model;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Streams;

internal static partial class StreamsTrace
{
    public static ILogger Create(StreamTaskOptions options) =>
        options.LoggerFactory?.CreateLogger(StreamsTelemetry.Name) ?? NullLogger.Instance;

    [LoggerMessage(8000, LogLevel.Warning, "{Error} Action: {Action}")]
    public static partial void RecordFailed(ILogger log, StreamError error, StreamErrorAction action);

    [LoggerMessage(8001, LogLevel.Information, "{Thread} has the assignment {Assignment}")]
    public static partial void Assigned(ILogger log, string thread, object assignment);

    [LoggerMessage(8002, LogLevel.Warning, "{Thread} lost its tasks and will rejoin the group: {Reason}")]
    public static partial void TasksLost(ILogger log, string thread, string reason);

    [LoggerMessage(8003, LogLevel.Warning, "{Thread} is resuming from its last commit: {Reason}")]
    public static partial void RollingBack(ILogger log, string thread, string reason);

    [LoggerMessage(8004, LogLevel.Warning, "Rebuilding the local state of task {Task}: {Reason}")]
    public static partial void Rebuilding(ILogger log, StreamTaskId task, string reason);

    [LoggerMessage(8005, LogLevel.Information, "Task {Task} has restored {Records} records; {Remaining} offsets remain")]
    public static partial void Restoring(ILogger log, StreamTaskId task, long records, long remaining);

    [LoggerMessage(8006, LogLevel.Information, "Task {Task} is running after restoring {Records} records")]
    public static partial void TaskRunning(ILogger log, StreamTaskId task, long records);

    [LoggerMessage(8007, LogLevel.Information, "Group {ApplicationId} reports: {Status}")]
    public static partial void GroupStatus(ILogger log, string applicationId, string status);

    [LoggerMessage(8008, LogLevel.Warning, "Failed to {Operation}: {Reason}")]
    public static partial void OperationFailed(ILogger log, string operation, string reason);

    [LoggerMessage(8009, LogLevel.Error, "This instance of {ApplicationId} is stopping after an error")]
    public static partial void InstanceFailed(ILogger log, string applicationId, Exception error);

    [LoggerMessage(8010, LogLevel.Information, "Replacing the topology of group {ApplicationId}; its offsets are retained")]
    public static partial void ReplacingTopology(ILogger log, string applicationId);

    [LoggerMessage(8020, LogLevel.Warning, "Task {Task} dropped a record in '{Node}' because {Reason} ({Input}, timestamp {TimestampMs}, "
        + "stream time {StreamTimeMs}). {Omitted} such records were dropped since the previous warning.")]
    public static partial void RecordDropped(
        ILogger log, StreamTaskId task, string node, string reason, string input, long timestampMs, long streamTimeMs, long omitted);

    [LoggerMessage(8021, LogLevel.Warning, "The stream time of task {Task} is {StreamTimeMs}, which is {Hours} hours in the future "
        + "(at {Input}). Windows close early, and records with correct timestamps are dropped as late. Set MaxTimestampAhead with "
        + "DeadLetterTopic or OnError, and reset the application to discard this time.")]
    public static partial void TimeInFuture(ILogger log, StreamTaskId task, long streamTimeMs, long hours, string input);

    [LoggerMessage(8022, LogLevel.Warning, "The key at offset {Offset} of {Partition} belongs in partition {Expected} according to the "
        + "partitioner {Partitioner}. Joins and queries may miss such keys. {Advice}")]
    public static partial void KeyInWrongPartition(
        ILogger log, long offset, TopicPartition partition, int expected, Client.Partitioner partitioner, string advice);

    [LoggerMessage(8023, LogLevel.Warning, "Task {Task} has a limitation in '{Node}': {Problem}")]
    public static partial void LimitReached(ILogger log, StreamTaskId task, string node, string problem);

    [LoggerMessage(8024, LogLevel.Information, "{Partition} has no committed offset, so task {Task} starts at offset {Offset}")]
    public static partial void StartingWithoutOffset(ILogger log, TopicPartition partition, StreamTaskId task, long offset);

    [LoggerMessage(8025, LogLevel.Warning, "Task {Task} has state, but {Partition} has no committed offset and starts at offset {Offset}. "
        + "If the topic was recreated or its offsets expired, the state still includes the earlier records; reset the application to "
        + "discard it.")]
    public static partial void StateWithoutOffset(ILogger log, StreamTaskId task, TopicPartition partition, long offset);

    [LoggerMessage(8030, LogLevel.Warning, "Failed to store the id of {Source} in {Topic}: {Reason}. If the source is recreated while the "
        + "application is stopped, auto.offset.reset=latest skips its first records. Allow the application to create and use that topic.")]
    public static partial void OriginNotStored(ILogger log, string source, string topic, string reason);

    [LoggerMessage(8031, LogLevel.Warning, "The topic of {Partition} was recreated, so it is read from its start")]
    public static partial void SourceRecreated(ILogger log, TopicPartition partition);
}

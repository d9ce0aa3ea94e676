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
}

using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tiering.Stores;

/// <summary>The log messages of the remote store and its host. Ids: 8750 to 8799.</summary>
internal static partial class RemoteStoreTrace
{
    [LoggerMessage(8750, LogLevel.Warning, "the remote store is unavailable; segments stay on local disks until it returns: {Reason}")]
    public static partial void Unavailable(ILogger logger, string reason);

    [LoggerMessage(8751, LogLevel.Information, "the remote store is available again")]
    public static partial void Available(ILogger logger);

    [LoggerMessage(8752, LogLevel.Error, "remote records cannot be served: {Reason}")]
    public static partial void Damaged(ILogger logger, string reason);

    [LoggerMessage(8753, LogLevel.Error, "the tiering task '{Task}' failed and will restart")]
    public static partial void TaskFailed(ILogger logger, Exception exception, string task);

    [LoggerMessage(8754, LogLevel.Information, "restoring a topic: copying {Source} to {Target} in the remote store")]
    public static partial void Restoring(ILogger logger, string source, string target);

    [LoggerMessage(8755, LogLevel.Warning, "the restore to {Target} failed; deleting its objects: {Reason}")]
    public static partial void RestoreFailed(ILogger logger, string target, string reason);

    [LoggerMessage(8756, LogLevel.Information, "appended the lost {Outcome} marker of the transaction at offset {Offset} of {Partition}")]
    public static partial void MarkerRestored(ILogger logger, string outcome, Offset offset, TopicPartition partition);

    [LoggerMessage(8757, LogLevel.Warning, "failed to check {Partition} for lost transaction markers and will retry: {Reason}")]
    public static partial void MarkerRepairFailed(ILogger logger, TopicPartition partition, string reason);
}

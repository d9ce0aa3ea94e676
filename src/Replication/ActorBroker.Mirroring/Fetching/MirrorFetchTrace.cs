using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Mirroring.Fetching;

/// <summary>The log messages of mirror fetchers and their host. Ids: 8400 to 8449.</summary>
internal static partial class MirrorFetchTrace
{
    [LoggerMessage(8400, LogLevel.Error,
        "mirror partition {Partition} stopped: {Reason} To resolve it, see: actorbroker links --describe --link {Link}")]
    public static partial void Stopped(ILogger logger, TopicPartition partition, string reason, string link);

    [LoggerMessage(8401, LogLevel.Warning, "cluster link {Link} failed to fetch and will retry: {Reason}")]
    public static partial void Retrying(ILogger logger, string link, string reason);

    [LoggerMessage(8402, LogLevel.Error, "the mirroring task '{Task}' failed and will restart")]
    public static partial void TaskFailed(ILogger logger, Exception exception, string task);

    [LoggerMessage(8403, LogLevel.Warning,
        "Mirror partition {Partition} may have missed tombstones from offset {Offset}. See: actorbroker links --describe --link {Link}")]
    public static partial void MissedTombstones(ILogger logger, TopicPartition partition, long offset, string link);
}

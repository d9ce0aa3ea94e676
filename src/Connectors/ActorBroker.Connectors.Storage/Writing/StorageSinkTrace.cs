using ActorBroker.Connect;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Storage.Writing;

internal static partial class StorageSinkTrace
{
    [LoggerMessage(7580, LogLevel.Information, "Finished an interrupted commit of {Partition} with {Files} files; resuming at {Offset}")]
    public static partial void Recovered(ILogger logger, SinkPartition partition, int files, long offset);

    [LoggerMessage(7581, LogLevel.Warning, "Failed to delete the abandoned uploads or manifests of {Partition}: {Reason}")]
    public static partial void CleanUpFailed(ILogger logger, SinkPartition partition, string reason);

    [LoggerMessage(7582, LogLevel.Warning,
        "Closing files early to stay within {Bytes} bytes; for larger files, raise connect.memory-budget or use fewer directories")]
    public static partial void BudgetReached(ILogger logger, long bytes);

    [LoggerMessage(7583, LogLevel.Warning, "Skipping {Partition} up to offset {Offset}, because files with the earlier offsets exist")]
    public static partial void SkippingStored(ILogger logger, SinkPartition partition, long offset);

    [LoggerMessage(7584, LogLevel.Warning,
        "The offset of {Partition} is from another cluster. Moved {Files} files from offset {Offset} on to {Directory}, and writing again")]
    public static partial void Superseded(ILogger logger, SinkPartition partition, int files, long offset, string directory);

    [LoggerMessage(7585, LogLevel.Warning,
        "The mirror of {Partition} ended at offset {Offset}, inside a commit whose start is unknown. Records near it may be stored twice")]
    public static partial void UnknownRange(ILogger logger, SinkPartition partition, long offset);
}

using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>What hosted consumers have to say.</summary>
internal static partial class HostingTrace
{
    [LoggerMessage(9500, LogLevel.Error,
        "Group {Group} failed to handle the record at {Partition} offset {Offset}; retrying in {Milliseconds} ms")]
    public static partial void NotHandled(ILogger logger, Exception exception, string group, TopicPartition partition, long offset, double milliseconds);

    [LoggerMessage(9501, LogLevel.Warning,
        "Group {Group} failed to handle a batch of {Count} records at {Partition} offset {Offset}; retrying them one by one")]
    public static partial void BatchFailed(
        ILogger logger, Exception exception, string group, int count, TopicPartition partition, long offset);

    [LoggerMessage(9502, LogLevel.Warning, "Group {Group} moved the record at {Partition} offset {Offset} to the retry topic {Topic}")]
    public static partial void MovedToRetryTopic(
        ILogger logger, Exception exception, string group, TopicPartition partition, long offset, string topic);

    [LoggerMessage(9503, LogLevel.Error, "Group {Group} moved the record at {Partition} offset {Offset} to the dead-letter topic {Topic}")]
    public static partial void DeadLettered(
        ILogger logger, Exception exception, string group, TopicPartition partition, long offset, string topic);

    [LoggerMessage(9504, LogLevel.Error, "Group {Group} failed to write the record at {Partition} offset {Offset} to {Topic}; "
        + "retrying in {Milliseconds} ms. Check that the topic exists.")]
    public static partial void NotForwarded(
        ILogger logger, Exception exception, string group, TopicPartition partition, long offset, string topic, long milliseconds);

    [LoggerMessage(9505, LogLevel.Information,
        "Group {Group} cancelled the handler of the record at {Partition} offset {Offset}; the record will be delivered again")]
    public static partial void Cancelled(ILogger logger, Exception? exception, string group, TopicPartition partition, long offset);

    [LoggerMessage(9506, LogLevel.Warning, "Group {Group} stopped waiting for {Count} running handlers, whose records may now be "
        + "handled twice and concurrently. Handlers should observe their cancellation token.")]
    public static partial void Abandoned(ILogger logger, string group, int count);

    [LoggerMessage(9507, LogLevel.Warning,
        "Group {Group} failed to commit offsets; records will be repeated unless a later commit succeeds")]
    public static partial void NotCommitted(ILogger logger, Exception exception, string group);

    [LoggerMessage(9508, LogLevel.Warning, "The broker rejected the offset metadata of group {Group}, which is now limited to {Bytes} "
        + "bytes. A rebalance may repeat records. Set offset.metadata.max.bytes to at least 4096.")]
    public static partial void MetadataLimited(ILogger logger, string group, int bytes);

    [LoggerMessage(9509, LogLevel.Warning,
        "Group {Group} failed to fetch its offset metadata; records that finished out of order will be repeated")]
    public static partial void FinishedOffsetsUnknown(ILogger logger, Exception exception, string group);

    [LoggerMessage(9510, LogLevel.Warning,
        "Share group {Group} lost the lock on the record at {Partition} offset {Offset}; its handler is cancelled")]
    public static partial void LockLost(ILogger logger, string group, TopicPartition partition, long offset);

    [LoggerMessage(9511, LogLevel.Warning,
        "Share group {Group} failed to acknowledge the record at {Partition} offset {Offset}; it may be delivered again")]
    public static partial void NotAcknowledged(ILogger logger, Exception exception, string group, TopicPartition partition, long offset);
}

using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tiering.Copying;

/// <summary>The log messages of uploads, remote retention and deletions. Ids: 8600 to 8699.</summary>
internal static partial class CopyTrace
{
    [LoggerMessage(8600, LogLevel.Debug, "copied offsets {FirstOffset} to {LastOffset} of {Partition} to the remote store ({Bytes} bytes)")]
    public static partial void Copied(ILogger logger, Offset firstOffset, Offset lastOffset, TopicPartition partition, long bytes);

    [LoggerMessage(8601, LogLevel.Warning, "tiered storage failed to {Action} of {Partition} and will retry: {Reason}")]
    public static partial void Retrying(ILogger logger, string action, TopicPartition partition, string reason);

    [LoggerMessage(8602, LogLevel.Warning,
        "discarded the remote offsets {FirstOffset} to {LastOffset} of {Partition}, which the log lost in an unclean election")]
    public static partial void Truncated(ILogger logger, Offset firstOffset, Offset lastOffset, TopicPartition partition);

    [LoggerMessage(8603, LogLevel.Information, "the tiered log of {Partition} now starts at offset {Offset}")]
    public static partial void Expired(ILogger logger, TopicPartition partition, Offset offset);

    [LoggerMessage(8604, LogLevel.Warning, "failed to delete remote objects of topic {Topic} and will retry: {Reason}")]
    public static partial void DeletionFailed(ILogger logger, string topic, string reason);
}

using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>What hosted consumers have to say.</summary>
internal static partial class HostingTrace
{
    [LoggerMessage(9500, LogLevel.Error,
        "Group {Group} failed to handle the record at {Partition} offset {Offset}; retrying in {Milliseconds} ms")]
    public static partial void NotHandled(ILogger logger, Exception exception, string group, TopicPartition partition, long offset, double milliseconds);
}

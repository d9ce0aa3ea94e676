using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Hosting;

/// <summary>What hosted consumers have to say.</summary>
internal static partial class HostingTrace
{
    [LoggerMessage(9500, LogLevel.Error, "group {Group}: the record of {Partition} at offset {Offset} was not handled, and comes again after {Milliseconds} ms")]
    public static partial void NotHandled(ILogger logger, Exception exception, string group, TopicPartition partition, long offset, double milliseconds);
}

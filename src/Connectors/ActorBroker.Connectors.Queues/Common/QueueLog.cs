using Microsoft.Extensions.Logging;

namespace ActorBroker.Connectors.Queues.Common;

internal static partial class QueueLog
{
    [LoggerMessage(7560, LogLevel.Warning, "The connection to the message broker failed; reconnecting: {Reason}")]
    public static partial void Reconnecting(this ILogger logger, string reason);

    [LoggerMessage(7561, LogLevel.Warning, "Failed to acknowledge {Count} messages, which can be delivered again: {Reason}")]
    public static partial void AcknowledgementFailed(this ILogger logger, int count, string reason);

    [LoggerMessage(7562, LogLevel.Warning, "Prefetched messages exceeded the task's memory budget; continuing with "
        + "rabbitmq.prefetch.count={Prefetch}")]
    public static partial void PrefetchReduced(this ILogger logger, int prefetch);
}

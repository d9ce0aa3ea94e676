using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Workers;

/// <summary>Log messages about the placement of work. Ids: 770 to 779.</summary>
internal static partial class WorkerTrace
{
    [LoggerMessage(770, LogLevel.Warning, "Failed to start the shard region for {Service} tasks; retrying")]
    public static partial void RegionFailed(ILogger logger, string service, Exception error);
}

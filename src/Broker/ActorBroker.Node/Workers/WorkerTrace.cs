using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Workers;

/// <summary>Log messages about the placement of work. Ids: 7470 to 7489.</summary>
internal static partial class WorkerTrace
{
    [LoggerMessage(7470, LogLevel.Warning, "Failed to start the shard region for {Service} tasks; retrying")]
    public static partial void RegionFailed(ILogger logger, string service, Exception error);
}

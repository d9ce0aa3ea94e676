using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Telemetry;

/// <summary>What becomes of clients' metrics. Ids: 1700.</summary>
internal static partial class TelemetryTrace
{
    [LoggerMessage(1700, LogLevel.Warning, "failed to deliver client metrics to {Endpoint}; retrying: {Reason}")]
    public static partial void Failed(ILogger logger, Uri endpoint, string reason);

    [LoggerMessage(1701, LogLevel.Warning, "dropped {Count} client metric pushes because {Endpoint} did not accept them in time")]
    public static partial void Dropped(ILogger logger, long count, Uri endpoint);
}

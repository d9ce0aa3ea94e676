using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Telemetry;

/// <summary>What becomes of clients' metrics. Ids: 1700.</summary>
internal static partial class TelemetryTrace
{
    [LoggerMessage(1700, LogLevel.Warning, "metrics of clients cannot be delivered to {Endpoint}, and are tried again: {Reason}")]
    public static partial void Failed(ILogger logger, Uri endpoint, string reason);

    [LoggerMessage(1701, LogLevel.Warning, "{Count} pushes of metrics by clients were dropped, since {Endpoint} did not take them in time")]
    public static partial void Dropped(ILogger logger, long count, Uri endpoint);
}

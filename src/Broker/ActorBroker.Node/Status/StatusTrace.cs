using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Status;

/// <summary>What there is to say of the node's status. Ids from 300 on.</summary>
internal static partial class StatusTrace
{
    [LoggerMessage(300, LogLevel.Warning, "{Directory}: failed to open the socket for `actorbroker status`: {Reason}")]
    public static partial void NoStatus(ILogger logger, string directory, string reason);

    [LoggerMessage(301, LogLevel.Information, "serving metrics and health checks at http://{Address}/metrics and /health/ready")]
    public static partial void Monitored(ILogger logger, string address);
}

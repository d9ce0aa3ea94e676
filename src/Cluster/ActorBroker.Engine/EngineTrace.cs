using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Engine;

/// <summary>What the actor runtime has to say. Ids: 2000 actors, 2100 the cluster port.</summary>
internal static partial class EngineTrace
{
    [LoggerMessage(2000, LogLevel.Error, "scheduled work failed")]
    public static partial void ScheduledWorkFailed(ILogger logger, Exception exception);

    [LoggerMessage(2001, LogLevel.Error, "{Part} failed")]
    public static partial void PartFailed(ILogger logger, Exception exception, string part);

    [LoggerMessage(2002, LogLevel.Error, "{Part} has terminated: stopping the node")]
    public static partial void PartEnded(ILogger logger, string part);

    [LoggerMessage(2100, LogLevel.Warning, "the connection with {Peer} was rejected: {Reason}")]
    public static partial void PeerRefused(ILogger logger, string peer, string reason);

    [LoggerMessage(2101, LogLevel.Warning, "closing the connection with {Peer}: {Reason}")]
    public static partial void PeerCutOff(ILogger logger, Address peer, string reason);

    [LoggerMessage(2102, LogLevel.Warning,
        "The DNS lookup of {Host} {Result}. Connections to that node have {Fallback}. Check the name and the name servers")]
    public static partial void DnsProblem(ILogger logger, string host, string result, string fallback);
}

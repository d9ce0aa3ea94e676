using Microsoft.Extensions.Logging;

namespace ActorBroker.Start;

/// <summary>What the program itself has to say. Ids: 900.</summary>
internal static partial class StartTrace
{
    [LoggerMessage(900, LogLevel.Warning, "{Warning}")]
    public static partial void OddSetting(ILogger logger, string warning);

    [LoggerMessage(901, LogLevel.Critical, "the node cannot run: {Reason}")]
    public static partial void CannotRun(ILogger logger, string reason);

    [LoggerMessage(903, LogLevel.Warning, "{What}. {Advice}.")]
    public static partial void Off(ILogger logger, string what, string advice);

    [LoggerMessage(902, LogLevel.Information, "the actors of this node:\n{Tree}")]
    public static partial void Actors(ILogger logger, string tree);

    [LoggerMessage(931, LogLevel.Debug, "the start failed")]
    public static partial void FailureDetails(ILogger logger, Exception error);

    [LoggerMessage(920, LogLevel.Warning, "Failed to notify systemd at {Address}: {Reason}. Check NOTIFY_SOCKET, or use Type=simple.")]
    public static partial void NotifyFailed(ILogger logger, string address, string reason);

    [LoggerMessage(930, LogLevel.Information, "The node is ready. For tools that wait for Kafka's messages: {Markers}")]
    public static partial void Ready(ILogger logger, string markers);
}

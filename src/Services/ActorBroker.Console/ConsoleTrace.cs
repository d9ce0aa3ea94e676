using System.Net;
using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole;

/// <summary>What the console has to say. Ids: 7000.</summary>
internal static partial class ConsoleTrace
{
    [LoggerMessage(7000, LogLevel.Error, "{Method} {Path} failed")]
    public static partial void Failed(ILogger logger, string method, string path, Exception error);

    [LoggerMessage(7001, LogLevel.Debug, "a browser at {Address} did not get in: {Reason}")]
    public static partial void NotEncrypted(ILogger logger, EndPoint? address, string reason);
}

using System.Net;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Http;

/// <summary>The log events of the HTTP host.</summary>
internal static partial class HttpTrace
{
    [LoggerMessage(7000, LogLevel.Error, "{Method} {Path} failed")]
    public static partial void Failed(ILogger logger, string method, string path, Exception error);

    [LoggerMessage(7001, LogLevel.Debug, "TLS handshake with the HTTP client at {Address} failed: {Reason}")]
    public static partial void NotEncrypted(ILogger logger, EndPoint? address, string reason);

    [LoggerMessage(7100, LogLevel.Error, "The {Service} service failed; restarting it in {Milliseconds} ms")]
    public static partial void ServiceFailed(ILogger logger, string service, int milliseconds, Exception error);

    [LoggerMessage(7101, LogLevel.Warning, "Failed to release resources of the {Service} service")]
    public static partial void CleanupFailed(ILogger logger, string service, Exception error);

    [LoggerMessage(7102, LogLevel.Debug, "Failed to accept an HTTP connection: {Reason}")]
    public static partial void AcceptFailed(ILogger logger, string reason);
}

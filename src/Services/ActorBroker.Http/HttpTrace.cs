using Microsoft.Extensions.Logging;

namespace ActorBroker.Http;

/// <summary>The log events of the HTTP host.</summary>
internal static partial class HttpTrace
{
    [LoggerMessage(7000, LogLevel.Error, "{Method} {Path} failed")]
    public static partial void Failed(ILogger logger, string method, string path, Exception error);
}

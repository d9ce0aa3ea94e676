using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Start.Web;

/// <summary>What the program has to say of the console's start. Ids: 904.</summary>
internal static partial class WebTrace
{
    [LoggerMessage(904, LogLevel.Warning, "there is no console: {Address} cannot be listened at (console.listener): {Reason}")]
    public static partial void NoConsole(ILogger logger, HostPort address, string reason);

    [LoggerMessage(905, LogLevel.Warning, "the console is reachable from this machine only, at {Url}, since nobody has to log in at this node's listeners")]
    public static partial void ConsoleIsLocal(ILogger logger, string url);

    [LoggerMessage(906, LogLevel.Warning, "the console goes on with the certificate that it had: {Reason}")]
    public static partial void ConsoleCertificate(ILogger logger, string reason);

    [LoggerMessage(908, LogLevel.Warning, "the console cannot be shown")]
    public static partial void ConsoleFailed(ILogger logger, Exception reason);

    [LoggerMessage(907, LogLevel.Warning, "passwords go to the console at {Url} in plain text: console.tls = true encrypts them")]
    public static partial void ConsoleInPlainText(ILogger logger, string url);
}

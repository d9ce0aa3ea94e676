using Microsoft.Extensions.Logging;

namespace ActorBroker.WebConsole.Sso;

internal static partial class SsoTrace
{
    [LoggerMessage(7050, LogLevel.Warning, "Single sign-on failed for the browser at {Address}: {Reason}")]
    public static partial void LoginFailed(ILogger logger, string address, string reason);

    [LoggerMessage(7051, LogLevel.Warning, "Failed to renew the console session of {Principal}; retrying until it expires: {Reason}")]
    public static partial void RenewalFailed(ILogger logger, string principal, string reason);

    [LoggerMessage(7052, LogLevel.Information, "Ended the console session of {Principal}: {Reason}")]
    public static partial void SessionEnded(ILogger logger, string principal, string reason);
}

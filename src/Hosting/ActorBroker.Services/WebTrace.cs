using ActorBroker.Model.Options;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Services;

/// <summary>What the program has to say of the console's start. Ids: 904.</summary>
internal static partial class WebTrace
{
    [LoggerMessage(904, LogLevel.Warning, "The console is disabled: failed to listen on {Address} (console.listener): {Reason}")]
    public static partial void NoConsole(ILogger logger, HostPort address, string reason);

    [LoggerMessage(909, LogLevel.Warning, "The {Service} service failed to listen on {Address}: {Reason}. Change its listener setting.")]
    public static partial void NoServicePort(ILogger logger, string service, HostPort address, string reason);

    [LoggerMessage(905, LogLevel.Warning, "The HTTP port listens only on loopback, at {Url}, because this node's listeners do not require authentication")]
    public static partial void ConsoleIsLocal(ILogger logger, string url);

    [LoggerMessage(906, LogLevel.Warning,
        "Failed to reload the certificate of a service's port; keeping the previous certificate: {Reason}")]
    public static partial void ConsoleCertificate(ILogger logger, string reason);

    [LoggerMessage(908, LogLevel.Warning, "The services' host failed")]
    public static partial void ConsoleFailed(ILogger logger, Exception reason);

    [LoggerMessage(907, LogLevel.Warning,
        "The HTTP port at {Url} listens on {Address} and receives passwords unencrypted. Set console.tls = true")]
    public static partial void ConsoleInPlainText(ILogger logger, string url, HostPort address);

    [LoggerMessage(929, LogLevel.Error, "Failed to reload azure.keys-file; keeping the previous keys: {Reason}")]
    public static partial void KeysNotReloaded(ILogger logger, string reason);

    [LoggerMessage(922, LogLevel.Warning, "The {Service} port on {Address} receives passwords unencrypted. Enable TLS for it")]
    public static partial void ServiceInPlainText(ILogger logger, string service, HostPort address);

    [LoggerMessage(921, LogLevel.Warning,
        "The HTTP port on {Address} has no login (console.allow-remote-anonymous). Restrict access to its port.")]
    public static partial void ConsoleIsAnonymous(ILogger logger, HostPort address);
}

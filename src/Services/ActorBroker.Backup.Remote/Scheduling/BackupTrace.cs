using Microsoft.Extensions.Logging;

namespace ActorBroker.Backup.Remote.Scheduling;

internal static partial class BackupTrace
{
    [LoggerMessage(8800, LogLevel.Information,
        "Completed backup {Point} in {Store} with {Topics} topics and {NewBytes} new bytes; {Expired} points expired")]
    public static partial void Completed(ILogger logger, string point, string store, int topics, long newBytes, int expired);

    [LoggerMessage(8801, LogLevel.Warning, "The backup to {Store} failed and will be retried: {Problem}")]
    public static partial void Failed(ILogger logger, string store, string problem, Exception? error);

    [LoggerMessage(8802, LogLevel.Warning, "The backup to {Store} has a warning: {Warning}")]
    public static partial void Warned(ILogger logger, string store, string warning);

    [LoggerMessage(8803, LogLevel.Information, "The backup to {Store} has copied {Done} of {Total} {Unit}")]
    public static partial void Progressed(ILogger logger, string store, long done, long total, string unit);
}

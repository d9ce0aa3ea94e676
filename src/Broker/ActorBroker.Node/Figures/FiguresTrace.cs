using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Figures;

/// <summary>What there is to say of the figures for the console. Ids: 310.</summary>
internal static partial class FiguresTrace
{
    [LoggerMessage(310, LogLevel.Warning,
        "{Directory}: failed to write the history files, so the console has no history for this node: {Reason}")]
    public static partial void NoHistory(ILogger logger, string directory, string reason);

    [LoggerMessage(311, LogLevel.Warning, "failed to collect metrics for the console; retrying")]
    public static partial void NoLook(ILogger logger, Exception error);
}

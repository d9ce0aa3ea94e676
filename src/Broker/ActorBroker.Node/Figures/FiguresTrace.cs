using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Figures;

/// <summary>What there is to say of the figures for the console. Ids: 310.</summary>
internal static partial class FiguresTrace
{
    [LoggerMessage(310, LogLevel.Warning, "{Directory}: the console has no history of this node until its files can be written: {Reason}")]
    public static partial void NoHistory(ILogger logger, string directory, string reason);

    [LoggerMessage(311, LogLevel.Warning, "the figures for the console could not be taken, and are tried again")]
    public static partial void NoLook(ILogger logger, Exception error);
}

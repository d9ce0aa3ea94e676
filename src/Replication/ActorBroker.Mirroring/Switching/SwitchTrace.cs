using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Mirroring.Switching;

internal static partial class SwitchTrace
{
    [LoggerMessage(8500, LogLevel.Information, "Link {Link}: completed {Action} for {Principal}")]
    public static partial void Completed(ILogger logger, string link, ClusterLinkAction action, string principal);

    [LoggerMessage(8501, LogLevel.Information, "Link {Link}: topic {Topic} is switched and accepts producers")]
    public static partial void Opened(ILogger logger, string link, string topic);

    [LoggerMessage(8502, LogLevel.Warning, "Link {Link}: a step of the switch failed; retrying: {Reason}")]
    public static partial void Retrying(ILogger logger, string link, string reason);

    [LoggerMessage(8503, LogLevel.Warning, "Link {Link}: reversing discards offsets {From} to {To} of {Topic}-{Partition}")]
    public static partial void Discarding(ILogger logger, string link, long? from, long? to, string topic, int partition);

    [LoggerMessage(8504, LogLevel.Error, "The cluster link request {Action} failed")]
    public static partial void RequestFailed(ILogger logger, Exception exception, ClusterLinkAction action);
}

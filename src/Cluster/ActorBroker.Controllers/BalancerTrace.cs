using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Log messages of continuous balancing.</summary>
internal static partial class BalancerTrace
{
    [LoggerMessage(4300, LogLevel.Information, "Moving {Topic}-{Partition} to brokers {Replicas}, which {Reason}")]
    public static partial void Started(ILogger logger, string? topic, int partition, string replicas, string reason);

    [LoggerMessage(4301, LogLevel.Warning, "Cancelled the automatic move of {Topic}-{Partition}: {Reason}")]
    public static partial void Cancelled(ILogger logger, string? topic, int partition, string reason);

    [LoggerMessage(4302, LogLevel.Information, "Continuous balancing is waiting: {Reason}")]
    public static partial void Waiting(ILogger logger, string reason);

    [LoggerMessage(4303, LogLevel.Warning, "Continuous balancing cannot move {Count} partition(s). {Example}")]
    public static partial void Blocked(ILogger logger, int count, string example);

    [LoggerMessage(4304, LogLevel.Error, "A round of continuous balancing failed and changed nothing; retrying")]
    public static partial void Failed(ILogger logger, Exception error);
}

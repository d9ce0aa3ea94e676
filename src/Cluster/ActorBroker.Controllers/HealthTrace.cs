using ActorBroker.Model;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Log messages about sick disks, stalled links and wrong clocks.</summary>
internal static partial class HealthTrace
{
    [LoggerMessage(4500, LogLevel.Warning,
        "Broker {Broker} is demoted because its syncs take {Milliseconds} ms; other replicas take over its partitions. Check its disks")]
    public static partial void Demoted(ILogger logger, NodeId broker, int milliseconds);

    [LoggerMessage(4501, LogLevel.Information, "Broker {Broker} is no longer demoted; its syncs take {Milliseconds} ms")]
    public static partial void Restored(ILogger logger, NodeId broker, int milliseconds);

    [LoggerMessage(4502, LogLevel.Warning,
        "This node's clock differs from the other brokers' by {Milliseconds} ms; retention and compaction are suspended. Check its time "
        + "synchronization")]
    public static partial void ClockWrong(ILogger logger, long milliseconds);

    [LoggerMessage(4503, LogLevel.Information, "This node's clock agrees with the other brokers' again; retention and compaction resume")]
    public static partial void ClockCorrected(ILogger logger);

    [LoggerMessage(4504, LogLevel.Warning,
        "Broker {Broker} is demoted because the link between it and broker {Peer} keeps failing; other replicas take over its partitions. "
        + "Check that their link ports are open, and that the network passes packets of the full MTU")]
    public static partial void DemotedForLink(ILogger logger, NodeId broker, NodeId peer);
}

using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>Log messages of <see cref="MetadataAgeLimit"/>.</summary>
internal static partial class MetadataAgeTrace
{
    [LoggerMessage(1900, LogLevel.Warning,
        "Stopped serving clients: the controller last confirmed this node's metadata {Milliseconds} ms ago, which exceeds "
        + "cluster.membership.max-metadata-age. Check that the node reaches a majority of the controllers; it resumes automatically")]
    public static partial void Exceeded(ILogger logger, long milliseconds);

    [LoggerMessage(1901, LogLevel.Information, "Serving clients again: the controller has confirmed this node's metadata")]
    public static partial void Resumed(ILogger logger);
}

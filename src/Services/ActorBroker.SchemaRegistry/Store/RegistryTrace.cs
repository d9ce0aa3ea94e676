using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Store;

/// <summary>The log events of the schema registry.</summary>
internal static partial class RegistryTrace
{
    [LoggerMessage(7300, LogLevel.Information, "Loaded {Versions} schema versions from {Topic} in {Milliseconds} ms")]
    public static partial void Loaded(ILogger logger, int versions, string topic, long milliseconds);

    [LoggerMessage(7301, LogLevel.Warning, "Skipped the record at offset {Offset} of {Topic}: {Reason}")]
    public static partial void Skipped(ILogger logger, long offset, string topic, string reason);

    [LoggerMessage(7302, LogLevel.Warning, "{Topic} was deleted with {Versions} schema versions; restore it from a backup to recover them")]
    public static partial void TopicDeleted(ILogger logger, string topic, int versions);

    [LoggerMessage(7303, LogLevel.Warning, "Set cleanup.policy=compact on {Topic}, because retention would delete schemas")]
    public static partial void PolicyChanged(ILogger logger, string topic);

    [LoggerMessage(7304, LogLevel.Warning, "Rewrote {Records} records that retention had deleted from {Topic}")]
    public static partial void Rescued(ILogger logger, int records, string topic);
}

using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Log messages of a metadata journal on a full disk.</summary>
internal static partial class JournalSpaceTrace
{
    [LoggerMessage(4173, LogLevel.Error,
        "Failed to write the metadata journal: the disk of {Directory} is full. Free space on it; the node retries automatically")]
    public static partial void Full(ILogger logger, string directory);

    [LoggerMessage(4174, LogLevel.Information, "The metadata journal in {Directory} is writable again")]
    public static partial void Writable(ILogger logger, string directory);

    [LoggerMessage(4175, LogLevel.Warning, "Postponed a metadata snapshot: the disk of {Directory} is full")]
    public static partial void SnapshotPostponed(ILogger logger, string directory);

    [LoggerMessage(4176, LogLevel.Warning, "Handing the controller over to another node: the disk of {Directory} is full")]
    public static partial void HandingOver(ILogger logger, string directory);
}

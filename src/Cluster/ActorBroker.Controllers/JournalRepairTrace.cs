using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>Log messages of a metadata journal that is damaged or whose disk hangs.</summary>
internal static partial class JournalRepairTrace
{
    [LoggerMessage(4400, LogLevel.Warning,
        "{Path} is damaged: {Reason}. Copying the metadata journal from the other controllers; this node has no vote until it has "
        + "caught up. The old files are kept in {Kept}. Check the disk, then delete them")]
    public static partial void SetAside(ILogger logger, string path, string reason, string kept);

    [LoggerMessage(4401, LogLevel.Warning,
        "{Path} is missing. Copying the metadata journal from the other controllers; this node has no vote until it has caught up")]
    public static partial void Missing(ILogger logger, string path);

    [LoggerMessage(4402, LogLevel.Warning, "{Path} was missing or damaged, and has been rebuilt from the metadata journal. Check the disk")]
    public static partial void PromiseRewritten(ILogger logger, string path);

    [LoggerMessage(4403, LogLevel.Error,
        "{Path} ends with an incomplete batch: {Reason}. The last metadata change before the crash is lost. Check that the disk "
        + "honors syncs")]
    public static partial void LastBatchDropped(ILogger logger, string path, string reason);

    [LoggerMessage(4404, LogLevel.Warning, "{Path} is damaged: {Reason}. Replacing it with a snapshot of the metadata. Check the disk")]
    public static partial void Replacing(ILogger logger, string path, string reason);

    [LoggerMessage(4405, LogLevel.Warning, "Handing the controller over to another node: the disk of {Directory} is not responding")]
    public static partial void HandingOver(ILogger logger, string directory);

    [LoggerMessage(4406, LogLevel.Error,
        "Metadata cannot be changed: the journals of controllers {Nodes} were damaged, and too few intact ones remain. Stop all "
        + "nodes, and run \"actorbroker storage recover-metadata --force\" on the one with the most complete journal")]
    public static partial void NoIntactMajority(ILogger logger, string nodes);

    [LoggerMessage(4407, LogLevel.Error,
        "Metadata cannot be changed: controllers {Nodes} have returned with other disks, and too few journals remain for a majority. "
        + "Mount their earlier disks. If those are lost, stop all nodes, and run \"actorbroker storage recover-metadata --force\" on the "
        + "one with the most complete journal (docs/operations/damage.md)")]
    public static partial void MajorityLost(ILogger logger, string nodes);
}

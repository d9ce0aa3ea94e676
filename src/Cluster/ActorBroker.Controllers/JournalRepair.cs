using ActorBroker.Metadata.Quorum;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controllers;

/// <summary>
/// Handles a damaged journal when a voter starts. The journal is set aside, and the node continues as a new replica, which
/// the active controller fills and then makes a voter again.
/// </summary>
/// <param name="hasOtherVoters">Whether another copy exists. Otherwise lost records stop the start.</param>
internal sealed class JournalRepair(IFileSystem files, NodeId node, bool hasOtherVoters, ILogger logger)
{
    private static readonly string JournalName = LogFileNames.Directory(MetadataJournal.Partition);

    /// <summary>Checks the journal's files. Call it before the log directories are opened.</summary>
    /// <exception cref="IOException">The only copy of the metadata is damaged.</exception>
    public void CheckFiles(IReadOnlyList<string> logDirectories)
    {
        var directories = logDirectories.Select(Path.GetFullPath).ToList();
        var holders = directories.FindAll(directory => files.DirectoryExists(Path.Combine(directory, JournalName)));
        foreach (var directory in holders.Count > 0
            ? holders
            : directories.FindAll(directory => files.FileExists(Path.Combine(directory, JournalCheckpointFile.Name))))
        {
            // Opening the directory reports a missing lock or another owner.
            using var held = files.TryLock(Path.Combine(directory, LogFileNames.Lock));
            if (held is not null && TryReadId(directory) is { } id)
            {
                Check(directory, id);
            }
        }
    }

    /// <summary>Opens the journal, and replaces it if the storage engine has not recovered all of it.</summary>
    /// <exception cref="IOException">The journal cannot be read, or the only copy of the metadata is damaged.</exception>
    public MetadataJournal Open(LogManager logs, TimeProvider time)
    {
        try
        {
            return MetadataJournal.Open(logs, node, time);
        }
        catch (JournalDamagedException e)
        {
            var log = hasOtherVoters ? logs.Find(MetadataJournal.Partition)! : throw NoIntactCopy(e.Damage);
            new JournalCheckpointFile(files, log.Directory.Path, log.Directory.Id.Value).WriteReplacement();
            logs.MarkStray(log);
            JournalRepairTrace.SetAside(logger, e.Damage.Path, e.Damage.Reason, log.DirectoryPath);
            return MetadataJournal.Open(logs, node, time);
        }
    }

    /// <summary>Renames the journal's directory, and returns its new path.</summary>
    public static string SetAside(IFileSystem files, string logDirectory)
    {
        var kept = Path.Combine(logDirectory, LogFileNames.DirectoryAside(MetadataJournal.Partition, LogFileNames.StrayDirectorySuffix));
        DirectoryRename.Run(files, Path.Combine(logDirectory, JournalName), kept);
        files.SyncDirectory(logDirectory);
        return kept;
    }

    private static IOException NoIntactCopy(JournalDamage damage) => new(
        $"Failed to open the metadata journal: {damage}. No other controller has a copy. To recover the rest of the metadata and "
        + "all partitions, run \"actorbroker storage recover-metadata\" with this node's data directories");

    private Guid? TryReadId(string directory)
    {
        try
        {
            return MetaProperties.TryRead(files, directory) is { } found && found.NodeId == node ? found.DirectoryId.Value : null;
        }
        catch (Exception e) when (e is IOException or CorruptFileException)
        {
            return null;
        }
    }

    private void Check(string directory, Guid directoryId)
    {
        var file = new JournalCheckpointFile(files, directory, directoryId);
        var checkpoint = file.Read();
        var inspection = new JournalInspection(files, directory, checkpoint);
        var lostRecords = inspection.CheckRecords();
        if ((lostRecords ?? inspection.CheckPromise()) is not { } damage)
        {
            return;
        }

        if (hasOtherVoters)
        {
            // In this order, so that no crash leaves an empty journal with the old vote.
            file.WriteReplacement();
            if (files.DirectoryExists(inspection.Directory))
            {
                JournalRepairTrace.SetAside(logger, damage.Path, damage.Reason, SetAside(files, directory));
            }
            else
            {
                JournalRepairTrace.Missing(logger, inspection.Directory);
            }

            return;
        }

        if (lostRecords is not null && !inspection.IsLastBatchCut)
        {
            throw NoIntactCopy(damage);
        }

        // The only voter competes with no other controller, so an epoch above its own journal's is enough.
        var known = checkpoint ?? new JournalCheckpoint(directoryId, default, default);
        var promised = ControllerEpoch.Max(known.Promised, inspection.Outline.LastEpoch);
        files.CreateDirectory(inspection.Directory);
        QuorumStateFile.Write(files, inspection.Directory, promised, node, new JournalReplica(node, known.ReplicaId));
        if (lostRecords is not null)
        {
            file.Write(known with { Synced = inspection.Outline.End }, sync: true);
            JournalRepairTrace.LastBatchDropped(logger, damage.Path, damage.Reason);
        }
        else
        {
            JournalRepairTrace.PromiseRewritten(logger, damage.Path);
        }
    }
}

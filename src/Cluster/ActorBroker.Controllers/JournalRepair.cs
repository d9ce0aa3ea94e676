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
internal sealed class JournalRepair(
    IFileSystem files, IReadOnlyList<string> logDirectories, NodeId node, bool hasOtherVoters, ILogger logger)
{
    private static readonly string JournalName = LogFileNames.Directory(MetadataJournal.Partition);

    /// <summary>Checks the journal's files. Call it before the log directories are opened.</summary>
    /// <exception cref="IOException">The only copy of the metadata is damaged.</exception>
    public void CheckFiles()
    {
        var directories = logDirectories.Select(Path.GetFullPath).ToList();
        var holders = directories.FindAll(directory => files.DirectoryExists(Path.Combine(directory, JournalName)));
        foreach (var directory in holders.Count > 0
            ? holders
            : directories.FindAll(directory => files.FileExists(Path.Combine(directory, JournalCheckpointFile.Name))))
        {
            try
            {
                using var held = files.TryLock(Path.Combine(directory, LogFileNames.Lock));
                if (held is not null && MetaProperties.TryRead(files, directory) is { } owner && owner.NodeId == node)
                {
                    Check(directory, owner.DirectoryId.Value);
                }
            }
            catch (JournalDamagedException e)
            {
                throw NoIntactCopy(e.Damage);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException or CorruptFileException or InvalidDataException)
            {
                // Opening the directory reports this, and also a lock that is held or another owner.
            }
        }
    }

    /// <summary>Opens the journal, and replaces it if the storage engine has not recovered all of it.</summary>
    /// <exception cref="IOException">The journal cannot be read, or the only copy of the metadata is damaged.</exception>
    public MetadataJournal Open(LogManager logs, TimeProvider time)
    {
        try
        {
            var journal = MetadataJournal.Open(logs, node, time);
            return hasOtherVoters || !journal.Outline.IsEmpty || !ReplacementId.Matches(journal.Self.DirectoryId)
                ? journal
                : throw NoIntactCopy(new JournalDamage(logs.Find(MetadataJournal.Partition)!.DirectoryPath, "its records are gone"));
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

    private IOException NoIntactCopy(JournalDamage damage) => new(
        $"Failed to open the metadata journal: {damage}. No other controller has a copy. To recover the rest of the metadata and "
        + "the partitions, run: actorbroker storage recover-metadata "
        + string.Join(' ', logDirectories.Select(directory => $"--data-dir {Path.GetFullPath(directory)}")));

    /// <exception cref="JournalDamagedException">The only voter has lost records.</exception>
    private void Check(string directory, Guid directoryId)
    {
        var file = new JournalCheckpointFile(files, directory, directoryId);
        var checkpoint = file.Read();
        var inspection = new JournalInspection(files, directory, checkpoint);
        var lostRecords = inspection.CheckRecords();
        if (!hasOtherVoters)
        {
            RepairOnlyCopy(inspection, lostRecords, file, checkpoint ?? new JournalCheckpoint(directoryId, default, default));
        }
        else if ((lostRecords ?? inspection.CheckPromise()) is { } damage)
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
        }
    }

    /// <summary>The only voter competes with no other controller, so its journal determines both its id and its promise.</summary>
    private void RepairOnlyCopy(
        JournalInspection inspection, JournalDamage? lostRecords, JournalCheckpointFile file, JournalCheckpoint known)
    {
        var repaired = inspection.Outline.Voters?.Voters is [var only] && only.Node == node
            ? known with { ReplicaId = only.DirectoryId }
            : known;
        if (lostRecords is not null)
        {
            repaired = inspection.IsLastBatchCut
                ? repaired with { Synced = inspection.Outline.End }
                : throw new JournalDamagedException(lostRecords);
            JournalRepairTrace.LastBatchDropped(logger, lostRecords.Path, lostRecords.Reason);
        }

        if (inspection.CheckPromise() is { } lostPromise)
        {
            var promised = ControllerEpoch.Max(known.Promised, inspection.Outline.LastEpoch);
            files.CreateDirectory(inspection.Directory);
            QuorumStateFile.Write(files, inspection.Directory, promised, node, new JournalReplica(node, repaired.ReplicaId));
            JournalRepairTrace.PromiseRewritten(logger, lostPromise.Path);
        }

        if (repaired != known)
        {
            file.Write(repaired, sync: true);
        }
    }
}

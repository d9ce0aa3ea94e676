using System.Collections.Immutable;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage;

/// <summary>
/// Tracks on disk which of a broker's logs can lose acknowledged records in a crash, and which have lost some. The next
/// process reports both to the controller, and all other replicas stay eligible for election. Thread-safe.
/// </summary>
internal sealed class DurabilityLedger
{
    private const int MaxIncarnations = 16;

    private readonly Lock gate = new();
    private readonly LogManager logs;
    private readonly Guid incarnation;

    /// <summary>The partitions that may hold acknowledged records that are not synced, by topic.</summary>
    private readonly Dictionary<string, HashSet<int>> unsynced = [];

    /// <summary>The entries that must stay on disk until the controller has received them.</summary>
    private DurabilityFile retained;
    private string? written;

    /// <summary>Opens the ledger. Call it before the process registers as <paramref name="incarnation"/>.</summary>
    public DurabilityLedger(LogManager logs, Guid incarnation)
    {
        this.logs = logs;
        this.incarnation = incarnation;
        var found = Load(logs);
        // The first incarnation is known to have registered, so it outlasts any number of failed starts.
        var earlier = found.Incarnations.Length < MaxIncarnations ? found.Incarnations : found.Incarnations.RemoveAt(1);
        Report = retained = found with { Incarnations = earlier.Add(incarnation) };
        var topics = found.UnsyncedTopics.ToHashSet();
        foreach (var log in logs.Logs.Where(log => topics.Contains(log.Partition.Topic) || topics.Contains(DurabilityFile.All)))
        {
            _ = AddUnsynced(log.Partition);
        }

        Save();
    }

    /// <summary>Gets what this process reports when it registers.</summary>
    public DurabilityFile Report { get; }

    /// <summary>Stores what recovery lost. Call it before new checkpoints overwrite the evidence.</summary>
    public static void RecordLosses(LogManager logs)
    {
        if (Load(logs) is { TruncatedPartitions.IsEmpty: false } found)
        {
            Write(logs, found.Format());
        }

        foreach (var directory in logs.Directories)
        {
            directory.Use(static d => LossMarker.Delete(d.State));
        }
    }

    /// <summary>Drops the entries of earlier processes, which the controller has now received.</summary>
    public void OnRegistered()
    {
        lock (gate)
        {
            retained = new DurabilityFile([incarnation], [], []);
            Save();
        }
    }

    /// <summary>Records a log's flush mode. Its writer calls this before it acknowledges anything in that mode.</summary>
    public void Track(PartitionLog log, LogConfig config)
    {
        lock (gate)
        {
            if (!config.AcknowledgeAfterFlush)
            {
                if (AddUnsynced(log.Partition))
                {
                    Save();
                }

                return;
            }

            if (!unsynced.ContainsKey(log.Partition.Topic))
            {
                return;
            }
        }

        try
        {
            log.Flush();
            Forget(log.Partition);
        }
        catch (IOException)
        {
            // The log stays listed as unsynced. Its directory reports the error.
        }
    }

    /// <summary>Removes a log that is deleted or fully synced.</summary>
    public void Forget(TopicPartition partition)
    {
        lock (gate)
        {
            if (unsynced.TryGetValue(partition.Topic, out var indexes) && indexes.Remove(partition.Partition) && indexes.Count == 0)
            {
                unsynced.Remove(partition.Topic);
                Save();
            }
        }
    }

    /// <summary>Returns whether this is the topic's first unsynced partition.</summary>
    private bool AddUnsynced(TopicPartition partition)
    {
        var isFirst = unsynced.TryAdd(partition.Topic, []);
        unsynced[partition.Topic].Add(partition.Partition);
        return isFirst;
    }

    private void Save()
    {
        var text = (retained with { UnsyncedTopics = DurabilityFile.Bounded(retained.UnsyncedTopics.Concat(unsynced.Keys)) }).Format();
        if (text != written)
        {
            Write(logs, text);
            written = text;
        }
    }

    private static void Write(LogManager logs, string text)
    {
        foreach (var directory in logs.Directories)
        {
            directory.Use(d => DurabilityFile.Write(d.State, text));
        }
    }

    /// <summary>Merges the copies in all directories. An incarnation is covered only if every copy lists it.</summary>
    private static DurabilityFile Load(LogManager logs)
    {
        var copies = logs.Directories.Select(static directory => DurabilityFile.Read(directory.State)).ToList();
        var corrupt = logs.Logs.Where(static log => log.HasLostRecords).Select(static log => log.Partition.ToString()).Concat(
            logs.Directories.Where(static d => !d.State.IsOffline && LossMarker.Exists(d.State)).Select(static _ => DurabilityFile.All));
        return new DurabilityFile(
            [.. copies[0].Incarnations.Where(id => copies.TrueForAll(copy => copy.Incarnations.Contains(id)))],
            DurabilityFile.Bounded(copies.SelectMany(static copy => copy.UnsyncedTopics)),
            DurabilityFile.Bounded(copies.SelectMany(static copy => copy.TruncatedPartitions).Concat(FindTruncated(logs)).Concat(corrupt)));
    }

    /// <summary>Returns the logs that are missing, or that end below an offset checkpointed as synced or committed.</summary>
    private static IEnumerable<string> FindTruncated(LogManager logs) =>
        from directory in logs.Directories
        from entry in ReadCheckpoint(directory, LogFileNames.RecoveryPointCheckpoint)
            .Concat(ReadCheckpoint(directory, LogFileNames.HighWatermarkCheckpoint))
            .Concat(directory.CommittedEnds)
        where (logs.Find(entry.Key)?.View.LogEndOffset ?? Offset.Zero) < entry.Value
        select entry.Key.ToString();

    private static Dictionary<TopicPartition, Offset> ReadCheckpoint(LogDirectory directory, string name)
    {
        try
        {
            return directory.ReadStoredOffsets(name);
        }
        catch (IOException)
        {
            // The error was reported when the directory was opened.
            return [];
        }
    }
}

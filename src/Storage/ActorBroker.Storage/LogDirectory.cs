using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>A directory that a partition was being moved into when the node stopped.</summary>
/// <param name="Partition">As the name says it, which is cut where the topic's is long.</param>
internal readonly record struct FutureDirectory(LogDirectory Directory, TopicPartition Partition, string Name)
{
    public string Path => System.IO.Path.Combine(Directory.Path, Name);
}

/// <summary>One log directory (log.dirs): locked, checked to be this node's, with its checkpoints.</summary>
public sealed class LogDirectory : IDisposable
{
    private readonly IStorageListener listener;
    private readonly CommitLog commitLog;
    private readonly Lock checkpointGate = new();
    private readonly PendingRenames renames;

    /// <summary>What each checkpoint file says; none for one that is missing or cannot be read.</summary>
    private readonly Dictionary<string, Dictionary<TopicPartition, Offset>> checkpoints = [];

    private readonly HashSet<string> damagedCheckpoints = [];
    private IDisposable? gate;
    private bool hasOwnCheckpoints;

    /// <summary>Whether a checkpoint has a copy, even a damaged one. Other programs rename the copies of all that they write.</summary>
    private bool hasAnyCopy;
    private Dictionary<TopicPartition, Offset> recoveryPoints = [];
    private Dictionary<TopicPartition, Offset> logStartOffsets = [];
    private Dictionary<TopicPartition, Offset> highWatermarks = [];
    private Dictionary<TopicPartition, Offset> firstDirtyOffsets = [];

    private LogDirectory(DirectoryState state, int commitLogBytes, FlushPool flushes, IStorageListener listener)
    {
        State = state;
        this.listener = listener;
        commitLog = new CommitLog(state, commitLogBytes);
        renames = new PendingRenames(state);
        Commits = new CommitQueue(commitLog, flushes);
        state.ForgetCommits = commitLog.Forget;
    }

    public DirectoryState State { get; }

    public string Path => State.Path;

    /// <summary>Whether the node closed this directory in order the last time.</summary>
    public bool WasCleanShutdown { get; private set; }

    /// <summary>The broker epoch that the clean shutdown noted, -1 when there is none.</summary>
    public long PreviousBrokerEpoch { get; private set; } = -1;

    /// <summary>Whether the operating system may have gone down since the directory was last in use.</summary>
    public bool LostPower { get; private set; }

    /// <summary>What is set aside in it, looked up on the disk.</summary>
    public StrayDirectories Strays => StrayDirectories.In(FileSystem, Path);

    internal CommitQueue Commits { get; }

    /// <summary>Gets whether the file system ignores the case of names, as those of Windows and macOS do by default.</summary>
    internal bool IgnoresCase { get; private set; }

    /// <summary>Gets the offsets that the commit log showed to be durable at startup.</summary>
    internal Dictionary<TopicPartition, Offset> CommittedEnds { get; } = [];

    private IFileSystem FileSystem => State.FileSystem;

    /// <summary>Creates, locks and checks the directory. Throws <see cref="LogDirectoryException"/> when it is not ours, <see cref="IOException"/> when
    /// it does not work.</summary>
    /// <param name="clusterId">What meta.properties must say, and what a new one gets; null accepts any, and needs an existing one.</param>
    internal static LogDirectory Open(DirectoryState state, string? clusterId, LogManagerOptions options, FlushPool flushes, IStorageListener listener)
    {
        var directory = new LogDirectory(state, options.CommitLogBytes, flushes, listener);
        state.FileSystem.CreateDirectory(state.Path);
        directory.gate = state.FileSystem.TryLock(System.IO.Path.Combine(state.Path, LogFileNames.Lock))
            ?? throw new LogDirectoryException(state.Path, "it is in use by another process (.lock is held)");
        try
        {
            directory.IgnoresCase = state.FileSystem.FileExists(System.IO.Path.Combine(state.Path, LogFileNames.Lock.ToUpperInvariant()));
            state.Reserve?.Open();
            directory.CheckOwner(clusterId, options.NodeId);
            state.Reserve?.IsReplaying = true;
            directory.ReplayCommits();
            state.Reserve?.IsReplaying = false;
            directory.WasCleanShutdown = CleanShutdownMarker.TryTake(state.FileSystem, state.Path, out var epoch);
            directory.PreviousBrokerEpoch = epoch;
            directory.CheckBootId();
            DirectoryRename.FinishAll(state.FileSystem, state.Path);
            directory.ReadCheckpoints();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Throws <see cref="LogNameConflictException"/> if the partition's path leads to another topic's directory.</summary>
    internal void ThrowIfNameConflicts(TopicPartition partition)
    {
        var name = LogFileNames.Directory(partition);
        if (!IgnoresCase || !FileSystem.DirectoryExists(System.IO.Path.Combine(Path, name)))
        {
            return;
        }

        foreach (var entry in FileSystem.List(Path))
        {
            if (entry.Name != name && entry.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                throw new LogNameConflictException(Path, name, entry.Name);
            }
        }
    }

    /// <summary>The partitions that have a directory here, after leftovers of deleted ones were removed.</summary>
    /// <param name="futures">Takes the directories of partitions that were being moved here.</param>
    internal List<TopicPartition> FindPartitions(ConcurrentBag<FutureDirectory> futures)
    {
        var partitions = new List<TopicPartition>();
        foreach (var entry in FileSystem.List(Path))
        {
            if (!entry.IsDirectory)
            {
                continue;
            }

            if (LogFileNames.IsDeletedDirectory(entry.Name))
            {
                FileSystem.DeleteDirectory(FileOf(entry.Name));
            }
            else if (LogFileNames.TryParseDirectory(entry.Name, out var partition))
            {
                partitions.Add(partition);
            }
            else if (LogFileNames.TryParseFuture(entry.Name, out partition))
            {
                futures.Add(new FutureDirectory(this, partition, entry.Name));
            }
        }
        return partitions;
    }

    /// <summary>Gives a partition's directory, which cannot be opened, a name that no broker uses.</summary>
    internal string SetAside(TopicPartition partition)
    {
        var path = FileOf(LogFileNames.DirectoryAside(partition, LogFileNames.StrayDirectorySuffix));
        DirectoryRename.Run(FileSystem, FileOf(LogFileNames.Directory(partition)), path);
        return path;
    }

    /// <summary>What the checkpoints say about a partition.</summary>
    internal OpenState SavedState(TopicPartition partition) => new(
        WasCleanShutdown,
        recoveryPoints.GetValueOrDefault(partition),
        logStartOffsets.GetValueOrDefault(partition),
        highWatermarks.GetValueOrDefault(partition),
        LostPower,
        firstDirtyOffsets.GetValueOrDefault(partition))
    {
        IsChecked = partition.Topic != TopicName.ClusterMetadata,
        WasLastUsedByThisRelease = hasOwnCheckpoints,
        MayHaveStaleManifest = !hasAnyCopy && recoveryPoints.Count > 0,
    };

    /// <summary>Takes an earlier log of the partition out of the checkpoints before another one is made: a start would believe them, and take records for synced that are not.</summary>
    /// <param name="logs">Those of the directory.</param>
    internal void MakeWayFor(TopicPartition partition, Func<IReadOnlyCollection<PartitionLog>> logs)
    {
        lock (checkpointGate)
        {
            if (MayBeListed(partition) || renames.Involves(partition.Topic))
            {
                WriteAllCheckpoints(logs());
            }
        }
    }

    /// <summary>Renames a log, so that a crash at any point leaves it with its own offsets, and with no other log's.</summary>
    /// <param name="logs">Those of the directory.</param>
    /// <param name="move">Renames the files, and replaces the log among <paramref name="logs"/>.</param>
    internal void Rename(PartitionLog log, TopicPartition name, Func<IReadOnlyCollection<PartitionLog>> logs, Action move)
    {
        lock (checkpointGate)
        {
            if (log.Partition != name && (MayBeListed(name) || !renames.TryAdd(log.Partition.Topic, name.Topic)))
            {
                WriteAllCheckpoints(logs());
                _ = renames.TryAdd(log.Partition.Topic, name.Topic);
            }

            move();
        }
    }

    /// <summary>Replaces all checkpoints, which completes the pending renames.</summary>
    internal void WriteAllCheckpoints(IReadOnlyCollection<PartitionLog> logs)
    {
        lock (checkpointGate)
        {
            WriteRecoveryPoints(logs);
            WriteLogStartOffsets(logs);
            WriteHighWatermarks(logs);
            if (!renames.IsEmpty)
            {
                renames.Clear();
            }
        }
    }

    /// <summary>Lists the logs under the lock, so that a renamed log never returns to its earlier name.</summary>
    internal void WriteCurrentRecoveryPoints(Func<IReadOnlyCollection<PartitionLog>> logs, bool completesRenames = false)
    {
        lock (checkpointGate)
        {
            if (completesRenames && !renames.IsEmpty)
            {
                WriteAllCheckpoints(logs());
            }
            else
            {
                WriteRecoveryPoints(logs());
            }
        }
    }

    /// <summary>Reads a checkpoint from the disk, with the present names of its logs.</summary>
    internal Dictionary<TopicPartition, Offset> ReadStoredOffsets(string name)
    {
        lock (checkpointGate)
        {
            return renames.Apply(CheckedCheckpoint.Read(FileSystem, FileOf(name)).Offsets);
        }
    }

    private bool MayBeListed(TopicPartition partition) =>
        damagedCheckpoints.Count > 0 || checkpoints.Values.Any(offsets => offsets.GetValueOrDefault(partition).Value > 0);

    /// <summary>Runs a periodic checkpoint, unless no log has changed since its last run.</summary>
    internal void WriteIfChanged(DirectoryScans scan, Action<LogDirectory> write)
    {
        // A caller that finds no change must still wait for a write in progress.
        lock (checkpointGate)
        {
            if (State.Scans.TryBegin(scan))
            {
                write(this);
            }
        }
    }

    /// <summary>Replaces the checkpoint of recovery points, and with it that of compactions.</summary>
    private void WriteRecoveryPoints(IReadOnlyCollection<PartitionLog> logs)
    {
        lock (checkpointGate)
        {
            // Taken and written in one go: a recovery point that was moved back must not be written over by an older one.
            List<(PartitionLog Log, Offset Point)> points = [.. logs.Select(static log => (log, log.Flusher.TakeCheckpoint()))];
            points.ForEach(static one => one.Log.Flusher.StoredRecoveryPoint = Offset.Unknown);
            WriteCheckpoint(
                LogFileNames.RecoveryPointCheckpoint, points.ConvertAll(one => KeyValuePair.Create(one.Log.Partition, one.Point)));
            points.ForEach(static one => one.Log.Flusher.StoredRecoveryPoint = one.Point);
        }

        WriteCheckpoint(
            LogFileNames.CleanerOffsetCheckpoint,
            [.. logs.Where(log => log.FirstDirtyOffset.Value > 0).Select(log => KeyValuePair.Create(log.Partition, log.FirstDirtyOffset))]);
    }

    /// <summary>Replaces the checkpoint of log start offsets: those that the names of the segments do not tell.</summary>
    private void WriteLogStartOffsets(IReadOnlyCollection<PartitionLog> logs)
    {
        // Read and written under one lock, so that older offsets never replace newer ones.
        lock (checkpointGate)
        {
            WriteCheckpoint(LogFileNames.LogStartOffsetCheckpoint, [.. LogStartOffsetsOf(logs)]);
        }
    }

    private static IEnumerable<KeyValuePair<TopicPartition, Offset>> LogStartOffsetsOf(IReadOnlyCollection<PartitionLog> logs) =>
        logs.Where(static log => log.View.LogStartOffset != log.View.FirstSegmentBaseOffset)
            .Select(static log => KeyValuePair.Create(log.Partition, log.View.LogStartOffset));

    /// <summary>Lists the logs under the lock, so that a recreated log never gets its predecessor's offset.</summary>
    internal void WriteCurrentLogStartOffsets(Func<IReadOnlyCollection<PartitionLog>> logs)
    {
        lock (checkpointGate)
        {
            WriteLogStartOffsets(logs());
        }
    }

    /// <summary>Replaces the checkpoint of high watermarks.</summary>
    internal void WriteHighWatermarks(IReadOnlyCollection<PartitionLog> logs) =>
        WriteCheckpoint(LogFileNames.HighWatermarkCheckpoint, [.. logs.Select(log => KeyValuePair.Create(log.Partition, log.View.HighWatermark))]);

    /// <summary>Writes nothing when the file says the same already: an idle node leaves the disk alone.</summary>
    private void WriteCheckpoint(string name, List<KeyValuePair<TopicPartition, Offset>> entries)
    {
        lock (checkpointGate)
        {
            if (!damagedCheckpoints.Contains(name) && checkpoints.TryGetValue(name, out var written) && written.Count == entries.Count
                && entries.TrueForAll(entry => written.TryGetValue(entry.Key, out var offset) && offset == entry.Value))
            {
                return;
            }

            // The next scan repeats a write that failed, or whose entries were outdated.
            State.Scans.Request(DirectoryScans.Checkpoints);
            entries.Sort(static (left, right) =>
            {
                var byTopic = string.CompareOrdinal(left.Key.Topic, right.Key.Topic);
                return byTopic != 0 ? byTopic : left.Key.Partition.CompareTo(right.Key.Partition);
            });
            CheckedCheckpoint.Write(FileSystem, FileOf(name), entries);
            checkpoints[name] = new(entries);
            damagedCheckpoints.Remove(name);
        }
    }

    /// <summary>Does something with the directory, unless it is offline. An I/O error takes it offline; a full disk does not.</summary>
    internal void Use(Action<LogDirectory> action)
    {
        if (State.IsOffline)
        {
            return;
        }

        try
        {
            action(this);
        }
        catch (Exception e) when (e is IOException || e is AggregateException { InnerException: IOException })
        {
            if (e is AggregateException all ? all.InnerExceptions.Any(one => one is not DiskFullException) : e is not DiskFullException)
            {
                State.MarkOffline(e);
            }
        }
    }

    /// <summary>Looks how much room there is, see <see cref="DirectoryState.RefreshSpace"/>.</summary>
    internal void RefreshSpace(long minFreeBytes)
    {
        if (State.RefreshSpace(minFreeBytes, out var available))
        {
            listener.DiskFullChanged(Path, State.IsFull, available);
        }
    }

    /// <summary>Removes deleted files, without their delay if the disk is full, and restores the reserve.</summary>
    internal void ReclaimSpace(long minFreeBytes, long nowMs)
    {
        RefreshSpace(minFreeBytes);
        var isUrgent = State.NeedsSpace;
        var removed = State.Deletions.RunDue(isUrgent ? long.MaxValue : nowMs);
        State.Reserve?.Restore();
        if (isUrgent && removed > 0)
        {
            RefreshSpace(minFreeBytes);
        }
    }

    /// <summary>The last act of a stop, when all logs are closed.</summary>
    internal void WriteCleanShutdown(long brokerEpoch)
    {
        commitLog.Close();
        CleanShutdownMarker.Write(FileSystem, Path, brokerEpoch);
    }

    public void Dispose()
    {
        State.Probe?.Close();
        commitLog.Dispose();
        State.Reserve?.Dispose();
        gate?.Dispose();
        gate = null;
    }

    private string FileOf(string name) => System.IO.Path.Combine(Path, name);

    private void CheckOwner(string? clusterId, NodeId nodeId)
    {
        var found = MetaProperties.TryRead(FileSystem, Path);
        if (found is null)
        {
            found = new MetaProperties(clusterId ?? throw new LogDirectoryException(Path, "meta.properties is missing"), nodeId, TopicId.NewRandom());
            found.Write(FileSystem, Path);
        }
        if (clusterId is not null && found.ClusterId != "" && found.ClusterId != clusterId)
        {
            throw new LogDirectoryException(Path, $"it belongs to cluster {found.ClusterId}, not to {clusterId}");
        }

        if (found.NodeId.Value >= 0 && found.NodeId != nodeId)
        {
            throw new LogDirectoryException(Path, $"it belongs to node {found.NodeId}, not to node {nodeId}");
        }

        if (found.DirectoryId == TopicId.Zero)
        {
            found = new MetaProperties(found.ClusterId == "" ? clusterId ?? "" : found.ClusterId, nodeId, TopicId.NewRandom());
            found.Write(FileSystem, Path);
        }
        State.Id = found.DirectoryId;
        MetaProperties.KeepCopy(FileSystem, Path);
    }

    private void ReplayCommits()
    {
        var marker = FileOf(LogFileNames.CleanShutdown);
        var hasMarker = FileSystem.FileExists(marker);
        if (hasMarker && CommitReplay.ShowsCrash(State))
        {
            // Either may be the older one, so the commit log is not replayed and the logs are recovered.
            listener.Warning($"{marker} contradicts the commit log, which shows a crash; one of them is left from an earlier run");
            if (BootIdFile.HasChanged(State))
            {
                LossMarker.Write(State);
            }

            FileSystem.DeleteFile(marker);
        }

        if (CommitReplay.Run(State, hasMarker, listener.Warning, CommittedEnds) is > 0 and var bytes)
        {
            listener.Warning(
                $"the logs in {Path} were missing {bytes} bytes of committed records, as after a power failure; they were restored "
                + "from the commit log");
        }
    }

    private void CheckBootId()
    {
        var now = FileSystem.BootId;
        LostPower = BootIdFile.HasChanged(State);
        if (!LostPower || now is null)
        {
            return;
        }

        if (!WasCleanShutdown)
        {
            // With the new boot id nothing else tells of the failure.
            FileSystem.DeleteFile(FileOf(LogFileNames.BrokerEpoch));
        }

        try
        {
            AtomicFile.WriteText(FileSystem, FileOf(LogFileNames.BootId), now, sync: false);
        }
        catch (DiskFullException)
        {
            // The next start takes more care than it needs to.
        }
    }

    private void ReadCheckpoints()
    {
        renames.Load();
        recoveryPoints = ReadCheckpoint(LogFileNames.RecoveryPointCheckpoint);
        logStartOffsets = ReadCheckpoint(LogFileNames.LogStartOffsetCheckpoint);
        highWatermarks = ReadCheckpoint(LogFileNames.HighWatermarkCheckpoint);
        firstDirtyOffsets = ReadCheckpoint(LogFileNames.CleanerOffsetCheckpoint);
    }

    private Dictionary<TopicPartition, Offset> ReadCheckpoint(string name)
    {
        var path = FileOf(name);
        var (offsets, problem, hasCopy) = CheckedCheckpoint.Read(FileSystem, path);
        hasOwnCheckpoints |= hasCopy && name == LogFileNames.RecoveryPointCheckpoint;
        hasAnyCopy |= name != LogFileNames.CleanerOffsetCheckpoint && FileSystem.FileExists(path + AtomicFile.TemporarySuffix);
        if (problem is not null)
        {
            listener.Warning(problem);
            damagedCheckpoints.Add(name);
        }
        else if (!hasCopy)
        {
            CheckedCopy.Write(FileSystem, path, AtomicFile.TryRead(FileSystem, path), sync: false);
        }

        return offsets.Count == 0 ? offsets : renames.Apply(checkpoints[name] = offsets);
    }
}

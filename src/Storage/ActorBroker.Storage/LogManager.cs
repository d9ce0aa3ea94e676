using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Model.Metrics;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Commits;
using ActorBroker.Storage.Contracts;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>The logs of a node: opens its log directories, recovers what a crash left, creates and finds logs, and keeps the checkpoints. Safe for use
/// from any thread; what is done to a single log is its writer's matter.</summary>
public sealed class LogManager : IDisposable
{
    /// <summary>From so many logs on, one sync of the whole file system is cheaper than one of each.</summary>
    private const int ManyLogs = 32;

    private readonly LogManagerOptions options;
    private readonly IStorageListener listener;
    private readonly List<LogDirectory> directories = [];
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> logs = new();
    private readonly FutureLogs futures = new();

    /// <summary>Where logs that do not exist yet are to be created, in no order. Bounded, since clients write it.</summary>
    private readonly ConcurrentDictionary<TopicPartition, LogDirectory> preferred = new();

    private readonly FileHandleCache handles;
    private readonly FlushPool flushes;
    private readonly NodeVolumes volumes;
    private readonly Lock createGate = new();
    private readonly SpaceReserve[] reserves;
    private volatile bool isTicked;

    /// <summary>Keeps <see cref="SettleRecovery"/> from writing to directories that the node's next start may have opened.</summary>
    private readonly Lock settling = new();
    private bool isSettled;
    private bool disposed;

    /// <summary>Why not all logs of the node may have been found at start; null when they were.</summary>
    private DirectoryOfflineException? notFound;

    private LogManager(LogManagerOptions options, IStorageListener listener)
    {
        this.options = options;
        this.listener = listener;
        var files = options.FileSystem;
        reserves = files.NeedsReserve && SpaceReserve.SizeFor(options.MinFreeBytes) is > 0 and var bytes
            ? [.. options.Directories.Select(path => new SpaceReserve(files, Path.GetFullPath(path), bytes))]
            : [];
        handles = new FileHandleCache(reserves.Length > 0 ? new ReservingFileSystem(files, reserves) : files, options.MaxOpenFiles);
        flushes = new FlushPool(options.FlushThreads);
        volumes = new NodeVolumes(files, options.Directories);
        Released = new ReleasedLogs(this, createGate);
    }

    /// <summary>The cluster that the directories belong to.</summary>
    public string ClusterId { get; private set; } = "";

    /// <summary>How long it takes to make a log durable, in all directories.</summary>
    public Durations FlushTimes { get; } = new();

    /// <summary>Hears what happens to the logs.</summary>
    public IStorageListener Listener => listener;

    /// <summary>Logs that wait for a sync.</summary>
    public int WaitingForSync => flushes.QueueLength + directories.Sum(static directory => directory.Commits.Length);

    public IReadOnlyList<LogDirectory> Directories => directories;

    /// <summary>Gets whether any directory is on a file system that ignores the case of names.</summary>
    internal bool IgnoresCase => directories.Exists(static directory => directory.IgnoresCase);

    /// <summary>Gets whether all configured directories could be read at the start.</summary>
    internal bool IsComplete => notFound is null;

    /// <inheritdoc cref="NodeVolumes.HasGivenUpAny"/>
    internal bool HasGivenUpDirectory { get; private set; }

    /// <summary>Gets the logs that wait for their topics' new names.</summary>
    internal ReleasedLogs Released { get; }

    /// <summary>All logs, in no order.</summary>
    public IReadOnlyCollection<PartitionLog> Logs => (IReadOnlyCollection<PartitionLog>)logs.Values;

    /// <summary>Files open at the moment.</summary>
    public int OpenFiles => handles.OpenCount;

    /// <summary>Opens the directories and all logs in them, several at a time. A directory with an I/O error is left offline; when none works, or one is
    /// not this node's, it throws (<see cref="LogDirectoryException"/>).</summary>
    public static LogManager Open(LogManagerOptions options, IStorageListener? listener = null)
    {
        var manager = new LogManager(options, listener ?? NullStorageListener.Instance);
        try
        {
            manager.OpenDirectories();
            manager.volumes.Remember(manager.directories, static _ => true);
            manager.LoadLogs();
            if (manager.reserves.Length > 0)
            {
                _ = Task.Run(() => manager.WithDirectories(static directory => directory.State.Reserve?.Restore()));
            }

            return manager;
        }
        catch
        {
            manager.ReleaseDirectories();
            throw;
        }
    }

    public PartitionLog? Find(TopicPartition partition) => logs.GetValueOrDefault(partition);

    /// <summary>Group commit: has everything that is in the log now survive a power failure, together with what other logs ask for meanwhile. Does not wait.</summary>
    /// <param name="listener">The log's writer.</param>
    public void RequestCommit(PartitionLog log, IFlushListener listener)
    {
        foreach (var directory in directories)
        {
            if (directory.State == log.Directory)
            {
                directory.Commits.Request(log, listener);
            }
        }
    }

    /// <summary>The log of the partition; created, in the working directory with the fewest logs, when there is none. A log that belongs to an older
    /// topic of the same name is set aside as stray. Throws <see cref="IOException"/>.</summary>
    /// <param name="isNew">Whether no start before this one can have had the log. Otherwise it may be in a directory that failed at start, and is
    /// not begun anew in another one (<see cref="DirectoryOfflineException"/>): a partition that lost all its records without a word would be worse than
    /// one that is offline.</param>
    public PartitionLog GetOrCreate(TopicPartition partition, TopicId topicId, LogConfig config, bool isNew = true)
    {
        if (logs.TryGetValue(partition, out var log))
        {
            if (log.TopicId == topicId)
            {
                return log;
            }

            if (log.TopicId == TopicId.Zero)
            {
                log.AssignTopicId(topicId);
                return log;
            }

            if (log.TopicId == TopicId.ClusterMetadata)
            {
                throw new IOException($"the directory of {partition} contains the cluster metadata and cannot be used for a topic");
            }

            MarkStray(log);
        }
        lock (createGate)
        {
            if (logs.TryGetValue(partition, out log))
            {
                return log;
            }

            var directory = DirectoryWith(partition);
            directory?.ThrowIfNameConflicts(partition);
            if (directory is null && !isNew && notFound is not null)
            {
                throw notFound;
            }

            var saved = directory?.SavedState(partition) ?? new OpenState { IsChecked = partition.Topic != TopicName.ClusterMetadata };
            directory ??= ClearPlaceFor(partition);
            log = PartitionLog.Open(directory.State, partition, topicId, config, saved, out _);
            if (log.TopicId != topicId && topicId != TopicId.Zero && log.TopicId != TopicId.ClusterMetadata)
            {
                // A full disk kept this log of an earlier topic from being opened or renamed.
                log.MarkStray();
                return GetOrCreate(partition, topicId, config, isNew);
            }

            Register(log);
            return log;
        }
    }

    /// <summary>Deletes a log; its files go after file.delete.delay.ms. Called by its writer.</summary>
    public void Delete(PartitionLog log)
    {
        CancelMove(log.Partition);
        Unregister(log);
        log.Delete();
    }

    /// <summary>Sets a log's files aside: the metadata has no such replica on this node. Called by its writer.</summary>
    public void MarkStray(PartitionLog log)
    {
        Unregister(log);
        try
        {
            log.MarkStray();
        }
        catch (DiskFullException)
        {
            // It is renamed when another log needs the name, or at the next start.
        }

        listener.Warning($"{log.Partition} is not in the metadata; its files are kept in {log.DirectoryPath}");
    }

    /// <summary>Opens a log again from its files, as after a crash of the process: its writer failed half-way, and what it had in memory is not to be believed. Views
    /// of the log before go on to read. A copy that was made to move it is given up. Called by the next writer. Throws <see cref="IOException"/> and
    /// <see cref="Checkpoints.CorruptFileException"/>.</summary>
    /// <returns>Null when the partition has no log.</returns>
    public PartitionLog? Reopen(TopicPartition partition, LogConfig config)
    {
        CancelMove(partition);
        lock (createGate)
        {
            if (!logs.TryGetValue(partition, out var left))
            {
                return null;
            }

            var state = left.Leave();
            var log = PartitionLog.Open(left.Directory, partition, left.TopicId, config, state, out var report);
            Register(log);
            LogLoader.ReportFindings(log, listener);
            listener.LogLoaded(left.Directory.Path, partition, 1, 1, report);
            return log;
        }
    }

    /// <summary>Remembers, until the next start, in which directory the log of a partition is to be created. Nothing happens when there is no such
    /// directory.</summary>
    public void PreferDirectory(TopicPartition partition, string directoryPath)
    {
        const int most = 10_000;
        if (directories.Find(directory => directory.Path == directoryPath) is { } preferred && this.preferred.Count < most)
        {
            this.preferred[partition] = preferred;
        }
    }

    /// <summary>The copy of a partition that is being moved; null when it is not.</summary>
    public PartitionLog? FindFuture(TopicPartition partition) => futures.Find(partition);

    /// <summary>Begins, or goes on, to move a log into another directory; null when it is there already. A copy that was begun in a third directory is
    /// given up. Throws <see cref="LogDirectoryException"/> when there is no such directory, <see cref="IOException"/>.</summary>
    public ReplicaMove? BeginMove(PartitionLog log, string directoryPath)
    {
        var path = Path.GetFullPath(directoryPath);
        var directory = directories.Find(directory => directory.Path == path)
            ?? throw new LogDirectoryException(path, "it is not one of this node's log directories");
        directory.ThrowIfNameConflicts(log.Partition);
        return futures.Begin(log, directory.State);
    }

    /// <summary>Gives a move up; its copy is deleted. Waits for the batches that are being copied.</summary>
    public void CancelMove(TopicPartition partition) => futures.GiveUp(partition);

    /// <summary>Puts the copy into the source's place: called by the source's writer, which copies what is still missing here and then goes on with the
    /// log that it gets. When it throws <see cref="IOException"/>, the source is what it was.</summary>
    public PartitionLog CompleteMove(ReplicaMove move, long nowMs)
    {
        const int chunkBytes = 1024 * 1024;
        while (move.Copy(chunkBytes, nowMs) > 0)
        {
        }
        move.Target.SetHighWatermark(move.Source.View.HighWatermark);
        move.Target.SetLogStartOffset(move.Source.View.LogStartOffset);
        move.Target.UpdateConfig(move.Source.Config);
        move.Target.TakeProducersOf(move.Source);
        move.Target.Flush();
        // The copy first, and on disk: after a crash in between there are two logs that hold the same, and the next start keeps one of them.
        move.Target.TakeUsualName();
        Register(move.Target);
        Unregister(move.Source);
        futures.Remove(move.Target.Partition);
        try
        {
            move.Source.Delete();
            options.FileSystem.SyncDirectory(move.Source.Directory.Path);
        }
        catch (IOException e)
        {
            move.Source.Directory.MarkOffline(e);
            listener.Warning($"{move.Source.Partition} was moved, but its files in {move.Source.DirectoryPath} could not be removed: {e.Message}");
        }
        return move.Target;
    }

    /// <summary>Asks for the flushes that are due (interval mode) and removes files whose delay is over. Call it about once a second.</summary>
    public void Tick(long nowMs)
    {
        isTicked = true;
        foreach (var directory in directories)
        {
            directory.Use(d =>
            {
                if (d.State.Scans.TryBegin(DirectoryScans.IntervalFlushes))
                {
                    RequestDueFlushes(d, nowMs);
                }

                d.ReclaimSpace(options.MinFreeBytes, nowMs);
            });
        }
    }

    /// <summary>Reclaims space where no broker calls <see cref="Tick"/>: during the start, and on a controller-only node.</summary>
    internal void ReclaimSpaceWithoutBroker()
    {
        if (!isTicked)
        {
            WithDirectories(directory => directory.ReclaimSpace(options.MinFreeBytes, options.ClockMs()));
        }
    }

    /// <summary>Writes all checkpoints of all directories.</summary>
    public void WriteCheckpoints()
    {
        WriteRecoveryPoints();
        WriteLogStartOffsets();
        WriteHighWatermarks();
    }

    /// <summary>Writes the recovery points, from which a start after a crash verifies the logs.</summary>
    public void WriteRecoveryPoints() =>
        ScanChanged(DirectoryScans.RecoveryPoints, d => d.WriteCurrentRecoveryPoints(() => LogsOf(d), completesRenames: true));

    /// <summary>Writes the log start offsets.</summary>
    public void WriteLogStartOffsets() => ScanChanged(DirectoryScans.LogStartOffsets, d => d.WriteCurrentLogStartOffsets(() => LogsOf(d)));

    /// <summary>Writes the high watermarks.</summary>
    public void WriteHighWatermarks() => ScanChanged(DirectoryScans.HighWatermarks, d => d.WriteHighWatermarks(LogsOf(d)));

    /// <summary>After a start that had to recover: syncs what was verified and writes the recovery points, so that another crash soon after does not have
    /// to verify the same again. Takes as long as the disk does; any one thread.</summary>
    /// <remarks>Only the first call syncs. Later calls wait for it, and return 0.</remarks>
    /// <returns>Logs that were synced.</returns>
    public int SettleRecovery()
    {
        using var scope = settling.EnterScope();
        if (isSettled)
        {
            return 0;
        }

        isSettled = true;
        var count = 0;
        WithDirectories(directory =>
        {
            if (disposed || directory.WasCleanShutdown)
            {
                return;
            }

            var logs = LogsOf(directory);
            var unflushed = logs.FindAll(log => log.RecoveryPoint < log.View.LogEndOffset);
            // One sync of the file system writes most of it; what the logs sync after it costs little.
            if (unflushed.Count >= ManyLogs)
            {
                options.FileSystem.TrySyncAll(directory.Path);
            }

            foreach (var log in unflushed)
            {
                log.Flush();
            }

            directory.WriteCurrentRecoveryPoints(() => LogsOf(directory));
            count += unflushed.Count;
        });
        return count;
    }

    /// <summary>Closes all logs, flushed, and marks the directories as closed in order. Writers must have stopped.</summary>
    /// <param name="brokerEpoch">Kept for the next start, -1 when unknown.</param>
    public void Close(long brokerEpoch = -1)
    {
        using var scope = settling.EnterScope();
        if (disposed)
        {
            return;
        }

        disposed = true;
        StopFlushing();
        volumes.Remember(directories, directory => directory.State.IsOffline || volumes.MayHoldLogs(directory.Path));
        foreach (var directory in directories)
        {
            directory.Use(d =>
            {
                var logs = LogsOf(d);
                var copies = futures.All.Where(log => log.Directory == d.State);
                CloseAll(d, [.. logs, .. copies]);
                d.WriteAllCheckpoints(logs);
                d.WriteCleanShutdown(brokerEpoch);
            });
        }
        ReleaseDirectories();
    }

    /// <summary>Logs that were written a little each are synced together; few logs, which may share their file system with others' work, one by
    /// one.</summary>
    private void CloseAll(LogDirectory directory, List<PartitionLog> logs)
    {
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = 8 };
        Parallel.ForEach(logs, parallel, static log => log.PrepareClose());
        if (logs.Count(log => log.RecoveryPoint < log.View.LogEndOffset) >= ManyLogs && options.FileSystem.TrySyncAll(directory.Path))
        {
            logs.ForEach(static log => log.NoteSynced());
        }

        Parallel.ForEach(logs, parallel, static log => log.FinishClose());
    }

    /// <summary>Lets the directories go as a crash would: without flush, checkpoints or marker.</summary>
    public void Dispose()
    {
        using var scope = settling.EnterScope();
        if (disposed)
        {
            return;
        }

        disposed = true;
        StopFlushing();
        ReleaseDirectories();
    }

    private void StopFlushing()
    {
        directories.ForEach(static directory => directory.Commits.Dispose());
        flushes.Dispose();
    }

    internal void Register(PartitionLog log)
    {
        logs[log.Partition] = log;
        log.Directory.Scans.Request(DirectoryScans.All);
    }

    internal void Unregister(PartitionLog log)
    {
        logs.TryRemove(KeyValuePair.Create(log.Partition, log));
        log.Directory.Scans.Request(DirectoryScans.Checkpoints);
    }

    private void ScanChanged(DirectoryScans scan, Action<LogDirectory> write) =>
        WithDirectories(directory => directory.WriteIfChanged(scan, write));

    private void RequestDueFlushes(LogDirectory directory, long nowMs)
    {
        foreach (var log in LogsOf(directory))
        {
            if (log.Config.HasFlushInterval && log.FirstUnflushedMs != long.MaxValue)
            {
                directory.State.Scans.Request(DirectoryScans.IntervalFlushes);
            }

            if (log.IsFlushDue(nowMs))
            {
                flushes.RequestFlush(log, listener: null);
            }
        }
    }

    internal List<PartitionLog> LogsOf(LogDirectory directory) => [.. logs.Values.Where(log => log.Directory == directory.State)];

    /// <summary>The working directory that has files of the partition although its log is not open: there was no room to open it, or its directory failed
    /// and came back.</summary>
    private LogDirectory? DirectoryWith(TopicPartition partition) => directories.Find(directory =>
        !directory.State.IsOffline && options.FileSystem.DirectoryExists(Path.Combine(directory.Path, LogFileNames.Directory(partition))));

    /// <summary>The directory for a new log, which knows of no earlier one of that name.</summary>
    private LogDirectory ClearPlaceFor(TopicPartition partition)
    {
        var directory = TakePreferred(partition) ?? ChooseDirectory();
        directory.State.Guard(() => directory.MakeWayFor(partition, () => LogsOf(directory)));
        return directory;
    }

    private LogDirectory? TakePreferred(TopicPartition partition) =>
        preferred.TryRemove(partition, out var directory) && !directory.State.IsOffline ? directory : null;

    private LogDirectory ChooseDirectory()
    {
        var working = directories.Where(directory => !directory.State.IsOffline).ToList();
        return working.Count switch
        {
            0 => throw new DirectoryOfflineException(directories[0].Path, directories[0].State.Failure),
            1 => working[0],
            _ => working.MinBy(directory => (directory.State.IsCordoned, directory.State.IsFull, logs.Values.Count(log => log.Directory == directory.State)))!,
        };
    }

    private void OpenDirectories()
    {
        Array.ForEach([.. options.Directories.Select(Path.GetFullPath)], RestoreMetaProperties);
        volumes.ThrowIfAnyMissing();
        HasGivenUpDirectory = volumes.HasGivenUpAny();
        ClusterId = options.ClusterId ?? FindClusterId() ?? options.NewClusterId ?? TopicId.NewRandom().ToString();
        Exception? failure = null;
        foreach (var path in options.Directories)
        {
            var state = new DirectoryState(Path.GetFullPath(path), handles, options.ClockMs)
            {
                FlushTimes = FlushTimes,
                ProducerMemory = options.ProducerMemory,
                Reserve = Array.Find(reserves, reserve => reserve.Directory == Path.GetFullPath(path)),
            };
            state.RequestFlush = log => flushes.RequestFlush(log, listener: null);
            state.WentOffline += (s, error) => listener.DirectoryOffline(s.Path, error);
            try
            {
                var directory = LogDirectory.Open(state, ClusterId, options, flushes, listener);
                state.CheckpointRecoveryPoints = () => directory.WriteCurrentRecoveryPoints(() => LogsOf(directory));
                directories.Add(directory);
            }
            catch (Exception e) when (e is IOException or CorruptFileException)
            {
                failure = e;
                state.MarkOffline(e);
                notFound ??= new DirectoryOfflineException(state.Path, e);
            }
        }
        if (directories.Count == 0)
        {
            throw new LogDirectoryException(options.Directories[0], failure?.Message ?? "no log directory is configured");
        }
    }

    private void RestoreMetaProperties(string directory)
    {
        try
        {
            if (MetaProperties.TryRestore(options.FileSystem, directory))
            {
                listener.Warning($"{Path.Combine(directory, LogFileNames.MetaProperties)} was damaged, and was restored from its copy");
            }
        }
        catch (IOException)
        {
            // Opening the directory reports the error.
        }
    }

    private string? FindClusterId()
    {
        foreach (var path in options.Directories)
        {
            try
            {
                if (MetaProperties.TryRead(options.FileSystem, Path.GetFullPath(path)) is { ClusterId.Length: > 0 } found)
                {
                    return found.ClusterId;
                }
            }
            catch (Exception e) when (e is IOException or CorruptFileException)
            {
                // Opening the directory says what is wrong with it.
            }
        }
        return null;
    }

    private void LoadLogs()
    {
        var loader = new LogLoader(options, listener, logs, futures);
        loader.LoadLogs(directories);
        if (directories.Find(directory => directory.State.IsOffline) is { } failed)
        {
            notFound ??= new DirectoryOfflineException(failed.Path, failed.State.Failure);
        }

        loader.LoadFutures();
    }

    private void WithDirectories(Action<LogDirectory> action) => directories.ForEach(directory => directory.Use(action));

    private void ReleaseDirectories()
    {
        handles.CloseIdle();
        foreach (var directory in directories)
        {
            directory.Dispose();
        }
    }
}

using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Checkpoints;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>Opens what the log directories hold when a node starts: the logs, several at a time, and then the copies of unfinished moves.</summary>
/// <param name="logs">Gets the logs.</param>
/// <param name="futures">Gets the copies.</param>
internal sealed class LogLoader(
    LogManagerOptions options, IStorageListener listener, ConcurrentDictionary<TopicPartition, PartitionLog> logs, FutureLogs futures)
{
    private readonly ConcurrentBag<FutureDirectory> foundFutures = [];
    private readonly Lock admitGate = new();

    /// <summary>Opens the logs. Directories and logs that cannot be opened do not keep the node from starting; the listener hears of them.</summary>
    public void LoadLogs(IReadOnlyList<LogDirectory> directories)
    {
        var loading = directories.Select(directory => Task.Factory.StartNew(
            () => directory.Use(LoadDirectory), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
        Task.WhenAll(loading).GetAwaiter().GetResult();
    }

    /// <summary>Opens the copies, once all logs are known: which one a copy belongs to is told by its topic id, since its directory's name may be
    /// cut.</summary>
    public void LoadFutures()
    {
        foreach (var found in foundFutures)
        {
            found.Directory.Use(_ => TryLoadFuture(found));
        }
    }

    /// <summary>Reports the damage that opening a log found, and locates it in the segments so that it can be repaired.</summary>
    public static void ReportFindings(PartitionLog log, IStorageListener listener)
    {
        log.Findings?.Warnings.ForEach(listener.Warning);
        foreach (var segment in log.Findings?.DamagedSegments ?? [])
        {
            log.Directory.Guard(() => new LogScrubber(BandwidthLimit.None).ScrubAt(log, segment, CancellationToken.None));
        }
    }

    private void LoadDirectory(LogDirectory directory)
    {
        directory.RefreshSpace(options.MinFreeBytes);
        var partitions = directory.FindPartitions(foundFutures);
        WarnOfStrays(directory);
        listener.DirectoryLoading(directory.Path, partitions.Count, directory.WasCleanShutdown);
        var loaded = 0;
        var threads = options.RecoveryThreads > 0 ? options.RecoveryThreads : Environment.ProcessorCount;
        // One after the other to whoever is free: a large log must not hold up others that were handed out with it.
        var next = Partitioner.Create(partitions, EnumerablePartitionerOptions.NoBuffering);
        Parallel.ForEach(next, new ParallelOptions { MaxDegreeOfParallelism = threads }, partition =>
        {
            if (LoadLog(directory, partition, out var report))
            {
                listener.LogLoaded(directory.Path, partition, Interlocked.Increment(ref loaded), partitions.Count, report);
            }
        });
        listener.DirectoryLoaded(directory.Path);
    }

    /// <summary>Once at each start: what is set aside is never removed by itself.</summary>
    private void WarnOfStrays(LogDirectory directory)
    {
        var strays = directory.Strays;
        if (strays.Count > 0)
        {
            listener.Warning(
                $"{directory.Path} has {strays.Count} director{(strays.Count == 1 ? "y" : "ies")} of {strays.Bytes} bytes whose names "
                + $"end in {LogFileNames.StrayDirectorySuffix}: they are unused; inspect them, then delete them");
        }
    }

    /// <summary>Opens a log that was found. One that cannot be opened does not keep the node from starting.</summary>
    private bool LoadLog(LogDirectory directory, TopicPartition partition, out RecoveryReport? report)
    {
        report = null;
        if (directory.State.IsOffline)
        {
            return false;
        }

        try
        {
            var log = PartitionLog.Open(
                directory.State, partition, TopicId.Zero, options.ConfigOf(partition), directory.SavedState(partition), out report);
            ReportFindings(log, listener);
            Admit(log);
            return true;
        }
        catch (CorruptFileException e)
        {
            listener.Warning($"{e.Message}; the files of {partition} are kept in {directory.SetAside(partition)}");
        }
        catch (DiskFullException e)
        {
            listener.Warning($"{partition} is not opened yet: {e.Message}");
        }
        catch (DirectoryOfflineException)
        {
            // Its listener was told.
        }
        return false;
    }

    /// <summary>Makes a log that was found the partition's. A partition that is in two directories was moved when the node stopped, or its old directory
    /// failed then: the one that is ahead counts, and the other is set aside.</summary>
    private void Admit(PartitionLog log)
    {
        lock (admitGate)
        {
            if (logs.TryAdd(log.Partition, log))
            {
                return;
            }

            var other = logs[log.Partition];
            var isAhead = (log.View.LatestEpoch, log.View.LogEndOffset).CompareTo((other.View.LatestEpoch, other.View.LogEndOffset)) > 0;
            var (kept, spare) = isAhead ? (log, other) : (other, log);
            logs[log.Partition] = kept;
            spare.MarkStray();
            listener.Warning($"{log.Partition} is in two log directories; the one in {kept.DirectoryPath} is used, the other one is kept in {spare.DirectoryPath}");
        }
    }

    private void TryLoadFuture(FutureDirectory found)
    {
        try
        {
            LoadFuture(found);
        }
        catch (CorruptFileException e)
        {
            listener.Warning(e.Message);
        }
        catch (DiskFullException e)
        {
            listener.Warning($"the copy of {found.Partition} is not opened: {e.Message}");
        }
    }

    private void LoadFuture(FutureDirectory found)
    {
        var id = PartitionMetadataFile.Read(options.FileSystem, Path.Combine(found.Path, LogFileNames.PartitionMetadata));
        var index = found.Partition.Partition;
        var source = id == TopicId.Zero ? logs.GetValueOrDefault(found.Partition) : logs.Values.FirstOrDefault(log => log.TopicId == id && log.Partition.Partition == index);
        if (source is null)
        {
            // Its directory may have failed: then the move goes on when it is back.
            listener.Warning($"{found.Path} is the copy of a partition that is not on this node; its files are kept");
            return;
        }
        var saved = default(OpenState) with { LostPower = found.Directory.LostPower };
        futures.Add(PartitionLog.Open(
            found.Directory.State, found.Name, source.Partition, TopicId.Zero, options.ConfigOf(source.Partition), saved, out _));
    }
}

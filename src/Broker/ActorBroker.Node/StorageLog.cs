using System.Diagnostics;
using ActorBroker.Model;
using ActorBroker.Storage;
using ActorBroker.Storage.Recovery;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node;

/// <summary>Writes what happens to the log directories into the node's log, with progress at most once a second.</summary>
internal sealed class StorageLog(ILogger logger) : IStorageListener
{
    private long lastProgress = Stopwatch.GetTimestamp();

    public void DirectoryLoading(string path, int logs, bool wasCleanShutdown)
    {
        if (wasCleanShutdown || logs == 0)
        {
            NodeTrace.Opening(logger, path, logs);
        }
        else
        {
            NodeTrace.Recovering(logger, path, logs);
        }
    }

    public void LogLoaded(string path, TopicPartition partition, int loaded, int total, RecoveryReport? report)
    {
        if (report is { CutBytes: > 0 })
        {
            NodeTrace.TailCut(logger, partition, report.CutBytes, report.CutFrom, report.Reason);
        }
        else if (report is { RebuiltIndexes: > 0 } or { ScannedBytes: > 0 })
        {
            NodeTrace.Recovered(logger, partition, report.ScannedBytes, report.RebuiltIndexes);
        }

        var last = Volatile.Read(ref lastProgress);
        if (Stopwatch.GetElapsedTime(last) > TimeSpan.FromSeconds(1) && Interlocked.CompareExchange(ref lastProgress, Stopwatch.GetTimestamp(), last) == last)
        {
            NodeTrace.Progress(logger, loaded, total);
        }
    }

    public void DirectoryOffline(string path, Exception error) => NodeTrace.DirectoryOffline(logger, path, error.Message);

    public void DiskFullChanged(string path, bool isFull, long availableBytes)
    {
        if (isFull)
        {
            NodeTrace.DiskFull(logger, path, availableBytes);
        }
        else
        {
            NodeTrace.DiskHasRoom(logger, path, availableBytes);
        }
    }

    public void Warning(string message) => NodeTrace.StorageWarning(logger, message);
}

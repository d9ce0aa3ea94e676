using ActorBroker.Coordination.Sharing;
using ActorBroker.Coordinators.Sharing;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Server;
using ActorBroker.Storage;
using ActorBroker.Storage.Compaction;
using ActorBroker.Storage.Files;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Node.Gateway;

/// <summary>Removes finished messages from this node's replicas of queues. Leaders and followers read the same stored progress.</summary>
internal sealed class QueueLogCleaner(Broker broker, ShareStates states, StorageMetrics metrics, ILogger logger) : IQueueCleaner
{
    /// <summary>Every this many calls, the progress of all logs with closed segments is read. Otherwise, of growing ones.</summary>
    private const int CallsInRound = 5;

    private readonly BandwidthLimit bandwidth =
        new(() => broker.Options.Storage.Cleaner.MaxBytesPerSecond is > 0 and var rate ? rate : double.PositiveInfinity);

    private Dictionary<Partition, Offset> checkedEnds = [];
    private long calls;

    public async Task CleanAsync(Func<string, FinishedRecordsReader?> readerOf, CancellationToken cancellation)
    {
        calls++;
        if (broker.Options.Storage.Cleaner.Enabled)
        {
            var known = calls % CallsInRound == 0 ? [] : checkedEnds;
            checkedEnds = broker.Partitions.All
                .Where(static one => one.Id.Partition == 0 && one.Log?.View.Content.Segments.Length > 1 && one.MirrorLink is null)
                .ToDictionary(static one => one, one => known.GetValueOrDefault(one, Offset.Unknown));
        }

        foreach (var (partition, _) in checkedEnds.Where(static one => one.Key.LogEndOffset != one.Value).ToList())
        {
            checkedEnds[partition] = partition.LogEndOffset;
            if (readerOf(partition.Id.Topic) is { } read && await TryCleanAsync(partition, read, cancellation).ConfigureAwait(false))
            {
                checkedEnds[partition] = Offset.Unknown;
            }
        }
    }

    private async Task<bool> TryCleanAsync(Partition partition, FinishedRecordsReader read, CancellationToken cancellation)
    {
        var key = new SharePartitionKey(partition.Id.Topic, new TopicIdPartition(partition.TopicId, 0));
        var reply = await states.AskAsync(key, new ShareStateRequest.Read(default, LeaderEpoch.Unknown)).ConfigureAwait(false);

        // Until the current leader has read the state, that can include progress in records that the log has lost.
        if (reply.State is not { } state || state.LeaderEpoch != partition.LeaderEpoch)
        {
            return false;
        }

        var finished = read(QueueLeaderLog.ToProgress(state), state.LeaderEpoch.Value);
        if (await partition.Ask(new BeginCompaction(new() { Finished = finished, Bandwidth = bandwidth })).ConfigureAwait(false)
            is not { } job)
        {
            return false;
        }

        var error = state.LeaderEpoch == partition.LeaderEpoch
            ? await RunAsync(job, cancellation).ConfigureAwait(false)
            : new OperationCanceledException();
        if (job.DamagedOffset is { } damaged)
        {
            partition.ReportDamage(damaged);
        }

        if (await partition.Ask(new EndCompaction(job, error)).ConfigureAwait(false) is not { } result)
        {
            return false;
        }

        metrics.Compacted(result);
        return true;
    }

    private async Task<Exception?> RunAsync(CompactionJob job, CancellationToken cancellation)
    {
        try
        {
            await Task.Factory.StartNew(() => job.Run(cancellation), cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
            return null;
        }
        catch (OperationCanceledException error)
        {
            return error;
        }
        catch (Exception error)
        {
            metrics.CompactionFailed();
            ReplicaTrace.CompactionFailed(logger, error, job.Log.Partition, error.Message);
            return error;
        }
    }
}

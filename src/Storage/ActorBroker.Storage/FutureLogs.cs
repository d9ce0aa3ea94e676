using System.Collections.Concurrent;
using ActorBroker.Model;
using ActorBroker.Storage.Files;
using ActorBroker.Storage.Recovery;

namespace ActorBroker.Storage;

/// <summary>The copies of replicas that are being moved into other log directories of the node. Any thread.</summary>
internal sealed class FutureLogs
{
    private readonly ConcurrentDictionary<TopicPartition, FutureLog> futures = new();

    public IEnumerable<PartitionLog> All => futures.Values.Select(future => future.Log);

    /// <summary>The copy of a partition that is being moved; null when it is not.</summary>
    public PartitionLog? Find(TopicPartition partition) => futures.GetValueOrDefault(partition)?.Log;

    /// <summary>Takes a copy that was found at start. One too many is deleted.</summary>
    public void Add(PartitionLog copy)
    {
        var future = new FutureLog(copy);
        if (!futures.TryAdd(copy.Partition, future))
        {
            future.GiveUp();
        }
    }

    /// <summary>Begins, or goes on, to move a log into another directory; null when it is there already. A copy that was begun in a third directory is
    /// given up. Throws <see cref="IOException"/>.</summary>
    public ReplicaMove? Begin(PartitionLog log, DirectoryState directory)
    {
        if (futures.TryGetValue(log.Partition, out var future) && future.Log.Directory != directory)
        {
            GiveUp(log.Partition);
            future = null;
        }
        if (log.Directory == directory)
        {
            return null;
        }

        if (future is null)
        {
            future = new FutureLog(PartitionLog.Open(
                directory,
                LogFileNames.DirectoryAside(log.Partition, LogFileNames.FutureDirectorySuffix),
                log.Partition,
                log.TopicId,
                log.Config,
                new OpenState(false, default, log.View.LogStartOffset, log.View.LogStartOffset),
                out _));
            futures[log.Partition] = future;
        }
        return new ReplicaMove(log, future);
    }

    /// <summary>Ends a move; its copy is deleted. Waits for the batches that are being copied.</summary>
    public void GiveUp(TopicPartition partition)
    {
        if (futures.TryRemove(partition, out var future))
        {
            future.GiveUp();
        }
    }

    /// <summary>The copy has become the partition's log.</summary>
    public void Remove(TopicPartition partition) => futures.TryRemove(partition, out _);
}

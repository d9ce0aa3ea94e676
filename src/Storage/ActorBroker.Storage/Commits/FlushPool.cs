using System.Collections.Concurrent;
using ActorBroker.Storage.Files;

namespace ActorBroker.Storage.Commits;

/// <summary>
/// Syncs the files of logs off their writers' threads. Each log directory has separate threads, so a hung disk delays no other.
/// </summary>
/// <param name="threads">The maximum for each directory.</param>
internal sealed class FlushPool(int threads) : IDisposable
{
    private readonly ConcurrentDictionary<DirectoryState, FlushQueue> queues = new();
    private volatile bool isStopping;

    /// <summary>Gets the number of logs that wait for a sync.</summary>
    public int QueueLength => queues.Sum(static pair => pair.Value.Length);

    /// <inheritdoc cref="FlushQueue.Request"/>
    public void RequestFlush(IFlushable log, IFlushListener? listener)
    {
        if (!isStopping)
        {
            QueueOf(((ICommittable)log).Directory).Request(log, listener);
        }
    }

    public FlushQueue QueueOf(DirectoryState directory) => queues.GetOrAdd(directory, static (_, max) => new FlushQueue(max), threads);

    /// <summary>Waits for the running syncs and drops the queued requests.</summary>
    public void Dispose()
    {
        isStopping = true;
        foreach (var queue in queues.Values)
        {
            queue.Dispose();
        }
    }
}

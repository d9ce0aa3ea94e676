using System.Collections.Concurrent;

namespace ActorBroker.Replicas.Partitions;

/// <summary>
/// Tells periodic tasks which partitions have changed their state, configuration or log, so that they do not visit idle ones.
/// A partition is queued at most once, however often it changes. Thread-safe.
/// </summary>
internal sealed class PartitionChangeFeed(LocalPartitions partitions)
{
    private readonly LocalPartitions partitions = partitions;
    private readonly ConcurrentQueue<Partition> changed = new();
    private readonly Lock gate = new();
    private readonly List<Subscription> subscriptions = [];

    /// <summary>Creates a subscription whose first result has all partitions.</summary>
    /// <param name="includesRemoved">Whether it also reports the partitions that have left the node, which it retains until then.</param>
    public Subscription Subscribe(bool includesRemoved = false)
    {
        lock (gate)
        {
            var subscription = new Subscription(this, [.. partitions.All], includesRemoved);
            subscriptions.Add(subscription);
            return subscription;
        }
    }

    /// <summary>Records a change. Call it after the change is visible.</summary>
    public void Add(Partition partition)
    {
        if (!partition.ExchangeQueuedAsChanged(true))
        {
            changed.Enqueue(partition);
        }
    }

    private void Distribute()
    {
        // Busy partitions are queued again meanwhile, and must not prolong the loop.
        for (var left = changed.Count; left > 0 && changed.TryDequeue(out var partition); left--)
        {
            partition.ExchangeQueuedAsChanged(false);
            var isPresent = partitions.Contains(partition);
            foreach (var subscription in subscriptions)
            {
                subscription.Deliver(partition, isPresent);
            }
        }
    }

    /// <summary>The partitions that one task has yet to visit.</summary>
    internal sealed class Subscription(PartitionChangeFeed feed, HashSet<Partition> pending, bool includesRemoved) : IDisposable
    {
        /// <summary>Returns the partitions that have changed, or were passed to <see cref="Revisit"/>, since the last call.</summary>
        public IReadOnlyCollection<Partition> Take()
        {
            lock (feed.gate)
            {
                feed.Distribute();
                var taken = pending;
                pending = [];
                return taken;
            }
        }

        /// <summary>Includes a partition in the next result, because time alone can make its work due.</summary>
        public void Revisit(Partition partition)
        {
            lock (feed.gate)
            {
                Deliver(partition, feed.partitions.Contains(partition));
            }
        }

        public void Dispose()
        {
            lock (feed.gate)
            {
                feed.subscriptions.Remove(this);
            }
        }

        internal void Deliver(Partition partition, bool isPresent)
        {
            if (isPresent || includesRemoved)
            {
                pending.Add(partition);
            }
            else
            {
                pending.Remove(partition);
            }
        }
    }
}

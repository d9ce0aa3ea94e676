using ActorBroker.Model;

namespace ActorBroker.Client.Hosting;

/// <summary>The records of one handler call.</summary>
internal sealed record ScheduledBatch(PartitionBacklog Backlog, List<PendingRecord> Records);

/// <summary>
/// Decides which records run next. Partitions alternate, and within a partition the oldest record goes first. A record
/// in backoff occupies no worker. The scheduler has no clock, thread or lock.
/// </summary>
internal sealed class HandlerScheduler(RecordOrdering ordering, int maxConcurrency, int maxBatchSize = 1, long maxBatchWaitMs = 0)
{
    private readonly Queue<PartitionBacklog> rotation = [];
    private readonly Dictionary<TopicPartition, PartitionBacklog> assigned = [];

    /// <summary>The batches of earlier assignments that are still running. They would overlap with the current assignment.</summary>
    private readonly Dictionary<TopicPartition, int> orphans = [];

    private PriorityQueue<(PartitionBacklog Backlog, PendingRecord Record), long> delayed = new();
    private long lastSequence;
    private int running;

    public bool HasFreeWorker => running < maxConcurrency;

    /// <summary>Returns the backlog of a partition, and creates it if the partition is new.</summary>
    public PartitionBacklog Assign(TopicPartition partition)
    {
        if (!assigned.TryGetValue(partition, out var backlog))
        {
            assigned[partition] = backlog = new PartitionBacklog(partition, ordering);
        }

        return backlog;
    }

    /// <summary>Discards the waiting records of partitions. Their running batches keep their workers until they complete.</summary>
    public void Remove(IEnumerable<PartitionBacklog> backlogs)
    {
        foreach (var backlog in backlogs.Where(static backlog => !backlog.IsRemoved))
        {
            backlog.IsStopped = backlog.IsRemoved = true;
            backlog.Ready.Clear();
            assigned.Remove(backlog.Partition);
            CountOrphans(backlog.Partition, backlog.RunningBatches);
        }

        delayed = new(delayed.UnorderedItems.Where(static item => !item.Element.Backlog.IsRemoved));
    }

    public void Add(PartitionBacklog backlog, PendingRecord record, long nowMs)
    {
        (record.Sequence, record.ArrivedAtMs) = (++lastSequence, nowMs);
        backlog.Waiting++;
        if (!backlog.TryLink(record))
        {
            Enqueue(backlog, record, nowMs);
        }
    }

    /// <summary>Starts the next batch, or returns null if none can start.</summary>
    /// <param name="wakeAtMs">If none can start, the time at which that may change without another call.</param>
    public ScheduledBatch? TryStart(long nowMs, out long wakeAtMs)
    {
        wakeAtMs = long.MaxValue;
        if (!HasFreeWorker)
        {
            return null;
        }

        while (delayed.TryPeek(out var item, out var dueAtMs))
        {
            if (dueAtMs > nowMs)
            {
                wakeAtMs = dueAtMs;
                break;
            }

            delayed.Dequeue();
            Enqueue(item.Backlog, item.Record, nowMs);
        }

        for (var left = rotation.Count; left > 0; left--)
        {
            var backlog = rotation.Dequeue();
            if (backlog.IsStopped || orphans.ContainsKey(backlog.Partition) || !backlog.Ready.TryPeek(out var oldest, out _))
            {
                backlog.IsInRotation = false;
                continue;
            }

            rotation.Enqueue(backlog);
            if (backlog.Waiting >= maxBatchSize || backlog.IsFull || oldest.HasFailed || nowMs - oldest.ArrivedAtMs >= maxBatchWaitMs)
            {
                return Start(backlog, nowMs);
            }

            wakeAtMs = Math.Min(wakeAtMs, oldest.ArrivedAtMs + maxBatchWaitMs);
        }

        return null;
    }

    /// <summary>Ends a batch. Its unfinished records run again, each after its <see cref="PendingRecord.NotBeforeMs"/>.</summary>
    /// <param name="finished">The number of records at the start of the batch that are finished.</param>
    public void Complete(ScheduledBatch batch, int finished, long nowMs)
    {
        var (backlog, records) = batch;
        running--;
        backlog.RunningBatches--;
        if (backlog.IsRemoved)
        {
            CountOrphans(backlog.Partition, -1);
            if (assigned.TryGetValue(backlog.Partition, out var current))
            {
                Rotate(current);
            }

            return;
        }

        backlog.Waiting += records.Count - finished;
        for (var i = 0; i < records.Count; i++)
        {
            var record = records[i];
            if (i < finished)
            {
                record.State = ScheduleState.Finished;
                backlog.Unlink(record);
                if (record.Next is { State: ScheduleState.Blocked } successor)
                {
                    Enqueue(backlog, successor, nowMs);
                }

                continue;
            }

            // A successor in the same batch comes later in this loop, and must not be queued.
            record.Next?.State = ScheduleState.Blocked;
            if (record.State == ScheduleState.Running)
            {
                Enqueue(backlog, record, nowMs);
            }
        }
    }

    private ScheduledBatch Start(PartitionBacklog backlog, long nowMs)
    {
        var records = backlog.TakeBatch(maxBatchSize, nowMs);
        foreach (var record in records)
        {
            record.State = ScheduleState.Running;
            record.StartedAtMs ??= nowMs;
        }

        running++;
        backlog.RunningBatches++;
        backlog.Waiting -= records.Count;
        return new ScheduledBatch(backlog, records);
    }

    private void Enqueue(PartitionBacklog backlog, PendingRecord record, long nowMs)
    {
        record.State = ScheduleState.Queued;
        if (record.NotBeforeMs > nowMs)
        {
            delayed.Enqueue((backlog, record), record.NotBeforeMs);
            return;
        }

        backlog.Ready.Enqueue(record, record.Sequence);
        Rotate(backlog);
    }

    private void Rotate(PartitionBacklog backlog)
    {
        if (!backlog.IsInRotation)
        {
            backlog.IsInRotation = true;
            rotation.Enqueue(backlog);
        }
    }

    private void CountOrphans(TopicPartition partition, int change)
    {
        orphans.Remove(partition, out var count);
        if (count + change > 0)
        {
            orphans[partition] = count + change;
        }
    }
}

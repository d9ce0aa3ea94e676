using ActorBroker.Model.Budgets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Divides the worker's buffer memory equally between its running tasks. A stalled task could exhaust a common pool.</summary>
internal sealed class TaskMemoryBudget(long totalBytes)
{
    private const long MinShareBytes = 256 << 10;
    private const long MaxClientBytes = 8 << 20;

    /// <summary>The size in bytes from which a record's text or buffers can be on the large object heap.</summary>
    private const long WideRecordBytes = 32 << 10;

    /// <summary>The size in bytes from which a few records fill the budget before a background collection ends.</summary>
    private const long HugeRecordBytes = 4 << 20;

    /// <summary>The size of the small objects from which a blocking collection would pause the node for too long.</summary>
    private const long MaxBlockedHeapBytes = 64 << 20;

    /// <summary>The clients, threads and converters of a task, and one batch.</summary>
    private const long TaskBytes = 2 << 20;

    private readonly Lock gate = new();
    private readonly List<MemoryLease> leases = [];
    private long smallestHeapBytes = long.MaxValue;
    private int tasks;

    /// <summary>Gets the limit of a task's unacknowledged records, or of its fetched records and of each fetch.</summary>
    public long ClientBytes => Math.Min(ShareBytes / 4, MaxClientBytes);

    /// <summary>Returns the limit of a connector's own buffers.</summary>
    public static long ConnectorBytesOf(MemoryLease task) =>
        Math.Max(MinShareBytes, (task.Bytes - TaskBytes) * MemoryPlan.BytesPerLeasedByte) / 2;

    private long ShareBytes => Math.Max(MinShareBytes, totalBytes / Math.Max(1, Volatile.Read(ref tasks)));

    public static bool IsHuge(int records, long bytes) => records > 0 && bytes / records >= HugeRecordBytes;

    /// <summary>
    /// Starts a collection when wide records have left enough garbage. Only a full collection frees large objects, and the runtime
    /// would first let them grow to several times the budget.
    /// </summary>
    public void Reclaim(int records, long bytes)
    {
        if (records == 0 || bytes / records < WideRecordBytes)
        {
            return;
        }

        if (IsHuge(records, bytes) && GC.GetGCMemoryInfo().GenerationInfo[GC.MaxGeneration].SizeAfterBytes < MaxBlockedHeapBytes)
        {
            // Other modes keep the freed regions, which rarely fit the next record.
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
            return;
        }

        lock (gate)
        {
            // A collection takes longer on a node with a large heap, so it is rarer there.
            var heapBytes = GC.GetTotalMemory(forceFullCollection: false);
            smallestHeapBytes = Math.Min(smallestHeapBytes, heapBytes);
            if (heapBytes - smallestHeapBytes < Math.Max(totalBytes / 8, smallestHeapBytes / 2))
            {
                return;
            }

            smallestHeapBytes = heapBytes;
        }

        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    /// <summary>Returns how many more tasks of a user this node has memory for.</summary>
    public static int CountAffordable(MemoryHolder user) => (int)Math.Clamp(user.Room / TaskBytes, 0, int.MaxValue);

    /// <summary>Leases a task's memory until <see cref="RemoveTask"/>. A stored task always starts, also after a failover.</summary>
    public MemoryLease AddTask(MemoryAccount user)
    {
        var lease = new MemoryLease(user[MemoryUse.Connectors]);
        lock (gate)
        {
            leases.Add(lease);
            Divide();
        }

        return lease;
    }

    public void RemoveTask(MemoryLease lease)
    {
        lock (gate)
        {
            leases.Remove(lease);
            lease.Dispose();
            Divide();
        }
    }

    private void Divide()
    {
        Volatile.Write(ref tasks, leases.Count);
        foreach (var lease in leases)
        {
            lease.Set(TaskBytes + (ShareOf(lease) / MemoryPlan.BytesPerLeasedByte));
        }
    }

    /// <summary>A user's tasks together take at most half of its quota.</summary>
    private long ShareOf(MemoryLease lease) => lease.Holder.Account.Quota is { } quota
        ? Math.Clamp(quota / 2 / leases.Count(other => other.Holder == lease.Holder), MinShareBytes, ShareBytes)
        : ShareBytes;
}

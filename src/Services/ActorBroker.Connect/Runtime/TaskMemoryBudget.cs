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

    private readonly Lock gate = new();
    private long smallestHeapBytes = long.MaxValue;
    private int tasks;

    /// <summary>Gets the limit of a task's unacknowledged records, or of its fetched records and of each fetch.</summary>
    public long ClientBytes => Math.Min(ShareBytes / 4, MaxClientBytes);

    /// <summary>Gets the limit of a connector's own buffers.</summary>
    public long ConnectorBytes => ShareBytes / 2;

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

    public void AddTask() => Interlocked.Increment(ref tasks);

    public void RemoveTask() => Interlocked.Decrement(ref tasks);
}

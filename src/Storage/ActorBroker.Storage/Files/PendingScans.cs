namespace ActorBroker.Storage.Files;

/// <summary>The periodic tasks that read all logs of a directory.</summary>
[Flags]
internal enum DirectoryScans
{
    None = 0,
    RecoveryPoints = 1,
    LogStartOffsets = 2,
    HighWatermarks = 4,
    IntervalFlushes = 8,
    Checkpoints = RecoveryPoints | LogStartOffsets | HighWatermarks,
    All = Checkpoints | IntervalFlushes,
}

/// <summary>Tracks which scans of a directory may find work, so that an idle directory is not scanned. Thread-safe.</summary>
internal sealed class PendingScans
{
    private int pending = (int)DirectoryScans.All;

    /// <summary>Requests scans. Call it after the change that they must see.</summary>
    public void Request(DirectoryScans scans)
    {
        // All writers share the field, so they only read it while a scan is pending. The barrier orders that read after their change.
        Interlocked.MemoryBarrier();
        if ((Volatile.Read(ref pending) & (int)scans) != (int)scans)
        {
            Interlocked.Or(ref pending, (int)scans);
        }
    }

    /// <summary>Clears a scan's request, and returns whether there was one.</summary>
    public bool TryBegin(DirectoryScans scan) => (Interlocked.And(ref pending, ~(int)scan) & (int)scan) != 0;
}

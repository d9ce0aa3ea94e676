namespace ActorBroker.Streams;

/// <summary>Tracks when a stream thread last made progress. Only that thread calls the methods; any thread reads the properties.</summary>
internal sealed class ThreadProgress
{
    private long progressAtMs = Environment.TickCount64;
    private volatile string? rollbackReason;

    /// <summary>Gets the reason for the last rollback, until the thread commits an input record or has nothing to do.</summary>
    public string? RollbackReason => rollbackReason;

    public long MsSinceProgress => Environment.TickCount64 - Volatile.Read(ref progressAtMs);

    /// <summary>Records activity, which is not progress while the thread repeats work that it failed to commit.</summary>
    public void OnActive()
    {
        if (rollbackReason is null)
        {
            Volatile.Write(ref progressAtMs, Environment.TickCount64);
        }
    }

    public void OnAdvanced()
    {
        rollbackReason = null;
        OnActive();
    }

    public void OnRolledBack(string reason) => rollbackReason = reason;
}

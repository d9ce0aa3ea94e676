namespace ActorBroker.Connect.Runtime;

/// <summary>Divides the worker's buffer memory equally between its running tasks. A stalled task could exhaust a common pool.</summary>
internal sealed class TaskMemoryBudget(long totalBytes)
{
    private const long MinShareBytes = 256 << 10;
    private const long MaxClientBytes = 8 << 20;

    private int tasks;

    /// <summary>Gets the limit of a task's unacknowledged records, or of its fetched records and of each fetch.</summary>
    public long ClientBytes => Math.Min(ShareBytes / 4, MaxClientBytes);

    /// <summary>Gets the limit of a connector's own buffers.</summary>
    public long ConnectorBytes => ShareBytes / 2;

    private long ShareBytes => Math.Max(MinShareBytes, totalBytes / Math.Max(1, Volatile.Read(ref tasks)));

    public void AddTask() => Interlocked.Increment(ref tasks);

    public void RemoveTask() => Interlocked.Decrement(ref tasks);
}

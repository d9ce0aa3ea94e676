namespace ActorBroker.Platform;

/// <summary>
/// A scope in which the current thread defers socket writes and thread wake-ups, so that messages that arrived together cost one
/// system call per destination. The outermost scope runs the deferred work when it ends, and must not end under a lock.
/// </summary>
internal readonly ref struct IoBatch
{
    private const int MaxDestinations = 32;

    [ThreadStatic]
    private static ThreadBatch? ofThread;

    private readonly ThreadBatch batch;

    private IoBatch(ThreadBatch batch)
    {
        this.batch = batch;
        batch.Depth++;
    }

    public static IoBatch Begin() => new(ofThread ??= new ThreadBatch());

    /// <summary>Runs <paramref name="flush"/> once at the end of the current scope. It must be safe to run on any thread.</summary>
    /// <returns>False if there is no scope or it is full. The caller then flushes immediately.</returns>
    public static bool TryDefer(IThreadPoolWorkItem flush) =>
        ofThread is { Depth: > 0, Work: var work } && (work.Contains(flush) || work.TryAdd(flush));

    public void Dispose()
    {
        if (--batch.Depth > 0)
        {
            return;
        }

        while (batch.Work.TryTake(out var flush))
        {
            flush.Execute();
        }
    }

    private sealed class ThreadBatch
    {
        public DeferredWork Work { get; } = new(MaxDestinations);

        public int Depth { get; set; }
    }
}

namespace ActorBroker.Platform;

/// <summary>
/// A scope in which the current thread defers socket writes and thread wake-ups, so that messages that arrived together cost one
/// system call per destination. The outermost scope runs the deferred work when it ends, and must not end under a lock.
/// </summary>
internal readonly ref struct IoBatch
{
    private const int MaxDestinations = 32;

    /// <summary>Further follow-ups go to the thread pool, which spreads them over the CPUs.</summary>
    private const int MaxFollowUps = 2;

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

    /// <summary>Runs brief work on the current thread after the scope's writes. It must be safe to run on any thread.</summary>
    /// <returns>False if there is no scope or it has enough follow-ups. The caller is then responsible for the work.</returns>
    public static bool TryFollowUp(IThreadPoolWorkItem work) => ofThread is { Depth: > 0 } open && open.FollowUps.TryAdd(work);

    public void Dispose()
    {
        if (--batch.Depth > 0)
        {
            return;
        }

        while (batch.Work.TryTake(out var flush) || batch.FollowUps.TryTake(out flush))
        {
            flush.Execute();
        }
    }

    private sealed class ThreadBatch
    {
        public DeferredWork Work { get; } = new(MaxDestinations);

        public DeferredWork FollowUps { get; } = new(MaxFollowUps);

        public int Depth { get; set; }
    }
}

using System.Diagnostics;

namespace ActorBroker.Platform;

/// <summary>
/// A scope in which the current thread defers socket writes and thread wake-ups, so that messages that arrived together cost one
/// system call per destination. The outermost scope runs the deferred work when it ends, so the caller must hold no lock.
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
        CountedLock.AssertNoneHeld();
        this.batch = batch;
        batch.Depth++;
    }

    public static IoBatch Begin() => new(ofThread ??= new ThreadBatch());

    /// <summary>Runs <paramref name="flush"/> once at the end of the current scope. It must be safe to run on any thread.</summary>
    /// <returns>False if there is no scope or it is full. The caller then flushes immediately.</returns>
    public static bool TryDefer(IThreadPoolWorkItem flush) =>
        ofThread is { Depth: > 0, Work: var work } && (work.Contains(flush) || work.TryAdd(flush));

    /// <summary>Runs brief work on the current thread after the scope's writes. It must be safe to run on any thread.</summary>
    /// <returns>False without a scope, with enough follow-ups, or after a slow one. The caller must then schedule the work.</returns>
    public static bool TryFollowUp(IThreadPoolWorkItem work) =>
        ofThread is { Depth: > 0, Backoff.IsActive: false } open && open.FollowUps.TryAdd(work);

    public void Dispose()
    {
        if (--batch.Depth > 0)
        {
            return;
        }

        Flush();
        while (batch.FollowUps.TryTake(out var work))
        {
            var startedAt = Stopwatch.GetTimestamp();
            work.Execute();
            batch.Backoff.StartIfSlow(startedAt);
        }
    }

    private void Flush()
    {
        while (batch.Work.TryTake(out var flush))
        {
            flush.Execute();
        }
    }

    private sealed class ThreadBatch
    {
        public DeferredWork Work { get; } = new(MaxDestinations);

        public DeferredWork FollowUps { get; } = new(MaxFollowUps);

        public InlineBackoff Backoff { get; } = new(slowMs: 5);

        public int Depth { get; set; }
    }
}

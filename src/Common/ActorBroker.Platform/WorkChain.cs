using System.Diagnostics;

namespace ActorBroker.Platform;

/// <summary>
/// A scope that collects the mailbox runs that its thread causes. The outermost scope executes them, and the runs that they cause, when
/// it ends, so that a small message wakes no other thread. It must not end under a lock. See docs/decisions/0095.
/// </summary>
internal readonly ref struct WorkChain
{
    /// <summary>Further runs go to the thread pool, which spreads them over the CPUs.</summary>
    public const int MaxWaiting = 16;

    /// <summary>A pool with a longer backlog stays awake, and a mailbox that waits in it collects a larger batch.</summary>
    private const int MaxPoolBacklog = 8;

    /// <summary>Two milliseconds. A wake-up adds little to longer work, which gains more from other CPUs.</summary>
    private static readonly long MaxTicks = Stopwatch.Frequency / 500;

    [ThreadStatic]
    private static ThreadChain? ofThread;

    /// <summary>Null in a nested scope.</summary>
    private readonly ThreadChain? chain;

    private WorkChain(ThreadChain chain)
    {
        this.chain = chain;
        chain.IsOpen = true;
        chain.AcceptsRuns = null;
        chain.StartedAt = Stopwatch.GetTimestamp();
    }

    /// <summary>Gets whether the calling thread is in a scope.</summary>
    public static bool IsOpen => ofThread is { IsOpen: true };

    public static WorkChain Begin() => IsOpen ? default : new(ofThread ??= new());

    /// <summary>Queues a run in the calling thread's scope, or else in the thread pool.</summary>
    public static void Schedule(IThreadPoolWorkItem run)
    {
        if (!TryAdd(run))
        {
            ThreadPool.UnsafeQueueUserWorkItem(run, preferLocal: false);
        }
    }

    /// <summary>Queues a run in the calling thread's scope. The thread pool takes it over if that thread blocks.</summary>
    /// <returns>False if the caller must schedule the run.</returns>
    public static bool TryAdd(IThreadPoolWorkItem run)
    {
        if (ofThread is not { IsOpen: true } open)
        {
            return false;
        }

        if (open.IsOverdue)
        {
            open.Runs.MoveToThreadPool();
            return false;
        }

        open.AcceptsRuns ??= !open.Backoff.IsActive && ThreadPool.PendingWorkItemCount <= MaxPoolBacklog;
        return open.AcceptsRuns.Value && open.Runs.TryAdd(run);
    }

    public void Dispose() => chain?.Finish();

    private sealed class ThreadChain
    {
        public DeferredWork Runs { get; } = new(MaxWaiting);

        public bool IsOpen { get; set; }

        /// <summary>Gets or sets whether the scope takes runs; null until the first is offered.</summary>
        public bool? AcceptsRuns { get; set; }

        public long StartedAt { get; set; }

        public InlineBackoff Backoff { get; } = new(slowMs: 20);

        public bool IsOverdue => Stopwatch.GetTimestamp() - StartedAt > MaxTicks;

        public void Finish()
        {
            try
            {
                while (!IsOverdue && Runs.TryTake(out var run))
                {
                    run.Execute();
                }
            }
            finally
            {
                IsOpen = false;
                Runs.MoveToThreadPool();
            }

            Backoff.StartIfSlow(StartedAt);
        }
    }
}

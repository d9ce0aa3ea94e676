using System.Diagnostics;

namespace ActorBroker.Platform;

/// <summary>
/// Collects the mailbox runs that a thread causes, and executes them on that thread, so that a small message wakes no other thread. Each
/// instance is one kind of run, with its limits. See docs/internals/threads.md.
/// </summary>
internal sealed class WorkChain
{
    [ThreadStatic]
    private static ThreadState?[]? ofThread;

    private readonly int index;
    private readonly Action<IThreadPoolWorkItem> run;

    /// <summary>The ticks for which a chain also takes the runs that its runs cause; zero if it never does.</summary>
    private readonly long followTicks;

    private WorkChain(int index, int followMs)
    {
        this.index = index;
        followTicks = followMs * Stopwatch.Frequency / 1000;
        run = Run;
    }

    /// <summary>Gets the chain for the replicas that one read from a socket, or one sync, reaches. Their I/O is batched.</summary>
    public static WorkChain Replicas { get; } = new(0, followMs: 0) { MaxWaiting = 32, SlowMs = 5 };

    /// <summary>Gets the chain for the connections, queues, sessions and replicas that a messaging client's frame passes.</summary>
    public static WorkChain Services { get; } = new(1, followMs: 2) { MaxWaiting = 16, SlowMs = 20, MaxPoolBacklog = 8 };

    /// <summary>Gets the chain for Akka.NET's own actors. They do no disk I/O, and must not wait behind the pool's backlog.</summary>
    public static WorkChain Cluster { get; } = new(2, followMs: 5) { MaxWaiting = 8 };

    /// <summary>Gets the limit above which runs go to the thread pool, which spreads them over the CPUs.</summary>
    public int MaxWaiting { get; private init; }

    /// <summary>Gets whether the calling thread is collecting runs.</summary>
    public bool IsOpen => ofThread?[index] is { IsOpen: true };

    private int SlowMs { get; init; } = int.MaxValue;

    /// <summary>Gets the backlog above which the pool stays awake anyway, and a mailbox that waits in it collects a larger batch.</summary>
    private int? MaxPoolBacklog { get; init; }

    private bool Follows => followTicks > 0;

    /// <summary>Opens the chain until the scope is disposed. A nested scope does nothing.</summary>
    public Scope Begin() => new(TryOpen() ? this : null);

    /// <summary>Starts collecting runs on the calling thread, until <see cref="Close"/>. The caller must hold no lock.</summary>
    /// <returns>False if the chain is open already.</returns>
    public bool TryOpen()
    {
        CountedLock.AssertNoneHeld();
        var state = (ofThread ??= new ThreadState?[3])[index] ??= new(new(MaxWaiting), new(SlowMs));
        if (state.IsOpen)
        {
            return false;
        }

        state.IsOpen = true;
        state.AcceptsRuns = null;
        state.OpenedAt = Follows ? Stopwatch.GetTimestamp() : 0;
        return true;
    }

    /// <summary>Executes the collected runs, if the chain is open.</summary>
    public void Close()
    {
        if (ofThread?[index] is not { IsOpen: true } state)
        {
            return;
        }

        state.IsOpen = Follows;
        try
        {
            if (Follows)
            {
                Follow(state);
            }
            else
            {
                RunAsBatch(state);
            }
        }
        finally
        {
            state.IsOpen = false;
            state.Runs.MoveToThreadPool();
        }
    }

    /// <summary>Executes some work, and then the runs that it has caused.</summary>
    public void Run(IThreadPoolWorkItem first)
    {
        using var scope = Begin();
        first.Execute();
    }

    /// <summary>Queues a run in the calling thread's chain, or else starts a chain with it in the thread pool.</summary>
    public void Schedule(IThreadPoolWorkItem item)
    {
        if (!TryAdd(item))
        {
            ThreadPool.UnsafeQueueUserWorkItem(run, item, preferLocal: false);
        }
    }

    /// <summary>Queues a run in the calling thread's chain. The thread pool takes it over if that thread blocks.</summary>
    /// <returns>False if the caller must schedule the run.</returns>
    public bool TryAdd(IThreadPoolWorkItem item)
    {
        if (ofThread?[index] is not { IsOpen: true } state)
        {
            return false;
        }

        if (IsOverdue(state))
        {
            state.Runs.MoveToThreadPool();
            return false;
        }

        state.AcceptsRuns ??= !state.Backoff.IsActive && (MaxPoolBacklog is null || ThreadPool.PendingWorkItemCount <= MaxPoolBacklog);
        return state.AcceptsRuns.Value && state.Runs.TryAdd(item);
    }

    private static void RunAsBatch(ThreadState state)
    {
        using var batch = IoBatch.Begin();
        for (var isSlow = false; !isSlow && state.Runs.TryTake(out var next);)
        {
            var startedAt = Stopwatch.GetTimestamp();
            next.Execute();
            isSlow = state.Backoff.StartIfSlow(startedAt);
        }

        state.Runs.MoveToThreadPool();
    }

    private void Follow(ThreadState state)
    {
        while (!IsOverdue(state) && state.Runs.TryTake(out var next))
        {
            next.Execute();
        }

        state.Backoff.StartIfSlow(state.OpenedAt);
    }

    private bool IsOverdue(ThreadState state) => Follows && Stopwatch.GetTimestamp() - state.OpenedAt > followTicks;

    internal readonly ref struct Scope(WorkChain? opened)
    {
        public void Dispose() => opened?.Close();
    }

    private sealed record ThreadState(DeferredWork Runs, InlineBackoff Backoff)
    {
        public bool IsOpen { get; set; }

        /// <summary>Gets or sets whether the chain takes runs; null until the first is offered.</summary>
        public bool? AcceptsRuns { get; set; }

        public long OpenedAt { get; set; }
    }
}

namespace ActorBroker.Platform;

/// <summary>
/// A scope in which a shared thread may block on a disk. If it stays in the scope for 50 to 100 ms, another thread takes its place:
/// the thread pool grows until the scope ends, or the caller's replacement is started. Only the outermost scope counts.
/// </summary>
internal readonly ref struct BlockingScope
{
    private const int TickMs = 50;
    private const int IdleTicksToSleep = 1;

    private static readonly object Gate = new();
    private static readonly List<WatchedThread> Threads = [];
    private static Thread? watchdog;
    private static volatile bool isWatching;

    [ThreadStatic]
    private static WatchedThread? current;

    private readonly WatchedThread? thread;

    private BlockingScope(WatchedThread thread) => this.thread = thread;

    /// <summary>Begins a scope on a pool thread. On any other thread, the scope does nothing.</summary>
    public static BlockingScope Begin() => Thread.CurrentThread.IsThreadPoolThread ? Enter(null) : default;

    /// <summary>Begins a scope on a dedicated thread.</summary>
    /// <param name="replace">Starts another thread for the caller's work. Called at most once; must not block or throw.</param>
    public static BlockingScope Begin(Action replace) => Enter(replace);

    /// <summary>Ends the scope. Call either this or <see cref="Dispose"/>.</summary>
    /// <returns>Whether the thread was replaced.</returns>
    public bool End() => thread?.Exit() == true;

    public void Dispose() => End();

    private static BlockingScope Enter(Action? replace)
    {
        var thread = current ??= Register();
        if (!thread.TryEnter(replace))
        {
            return default;
        }

        if (!isWatching)
        {
            Wake();
        }

        return new BlockingScope(thread);
    }

    private static WatchedThread Register()
    {
        lock (Gate)
        {
            Threads.Add(new WatchedThread(Thread.CurrentThread));
            return Threads[^1];
        }
    }

    private static void Wake()
    {
        lock (Gate)
        {
            isWatching = true;
            if (watchdog is null)
            {
                watchdog = new Thread(Watch) { IsBackground = true, Name = "blocking watch" };
                watchdog.UnsafeStart();
            }

            Monitor.Pulse(Gate);
        }
    }

    /// <summary>Counts ticks instead of reading a clock, so that a pause of the whole process blocks no thread.</summary>
    private static void Watch()
    {
        for (var idleTicks = 0; ;)
        {
            Thread.Sleep(TickMs);
            lock (Gate)
            {
                // Cleared before the check, so that a scope that begins after the check wakes this thread.
                isWatching = idleTicks < IdleTicksToSleep;
                Interlocked.MemoryBarrier();
                idleTicks = CheckThreads() ? 0 : idleTicks + 1;
                while (!isWatching && idleTicks > 0)
                {
                    Monitor.Wait(Gate);
                    idleTicks = 0;
                }

                isWatching = true;
            }
        }
    }

    private static bool CheckThreads()
    {
        Threads.RemoveAll(static thread => !thread.IsAlive);
        var isAnyActive = false;
        foreach (var thread in Threads)
        {
            isAnyActive |= thread.Check();
        }

        return isAnyActive;
    }

    private sealed class WatchedThread(Thread thread)
    {
        private const long Outside = 0;
        private const long Replaced = -1;

        private readonly Lock gate = new();

        /// <summary>The number of the current scope, or one of the constants.</summary>
        private long state;
        private long scopes;
        private long checkedScopes;
        private Action? replace;
        private bool hasGrownPool;

        public bool IsAlive => thread.IsAlive;

        public bool TryEnter(Action? replacement)
        {
            if (Volatile.Read(ref state) != Outside)
            {
                return false;
            }

            replace = replacement;
            Interlocked.Exchange(ref state, ++scopes);
            return true;
        }

        public bool Exit()
        {
            if (Interlocked.Exchange(ref state, Outside) != Replaced)
            {
                return false;
            }

            lock (gate)
            {
                hasGrownPool = hasGrownPool && !ThreadPoolSize.TryChange(-1);
                return true;
            }
        }

        /// <summary>Replaces the thread if it is in the same scope as at the last check.</summary>
        /// <returns>Whether the thread still needs to be watched, or was active since the last check.</returns>
        public bool Check()
        {
            var scope = Volatile.Read(ref scopes);
            if (scope != checkedScopes)
            {
                checkedScopes = scope;
                return true;
            }

            lock (gate)
            {
                if (scope != Outside && Interlocked.CompareExchange(ref state, Replaced, scope) == scope)
                {
                    replace?.Invoke();
                    hasGrownPool |= replace is null && ThreadPoolSize.TryChange(1);
                }
            }

            return false;
        }
    }
}

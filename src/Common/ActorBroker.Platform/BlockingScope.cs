namespace ActorBroker.Platform;

/// <summary>
/// A scope in which a shared thread may block on a disk. If it stays in the scope for 50 to 100 ms, another thread takes its place:
/// the thread pool grows until the scope ends, or the caller's replacement is started. Only the outermost scope counts.
/// </summary>
internal readonly ref struct BlockingScope
{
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
        var thread = current ??= new WatchedThread();
        return thread.TryEnter(replace) ? new BlockingScope(thread) : default;
    }

    private sealed class WatchedThread
    {
        private const long Outside = 0;
        private const long Replaced = -1;

        private readonly Lock gate = new();
        private readonly Watchdog watchdog;

        /// <summary>The number of the current scope, or one of the constants.</summary>
        private long state;
        private long scopes;
        private long checkedScopes;
        private Action? replace;
        private bool hasGrownPool;

        public WatchedThread() => watchdog = new(Check);

        public bool TryEnter(Action? replacement)
        {
            if (Volatile.Read(ref state) != Outside)
            {
                return false;
            }

            replace = replacement;
            Interlocked.Exchange(ref state, ++scopes);
            watchdog.Arm();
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
        /// <remarks>Counts checks instead of reading a clock, so that a pause of the whole process blocks no thread.</remarks>
        private bool Check()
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

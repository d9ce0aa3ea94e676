namespace ActorBroker.Platform;

/// <summary>Changes the thread pool's minimum size, because the pool replaces blocked threads only twice a second by itself.</summary>
internal static class ThreadPoolSize
{
    private static readonly Lock Gate = new();

    /// <returns>False if the runtime rejects the new size.</returns>
    public static bool TryChange(int threads)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out var workers, out var completions);
            return ThreadPool.SetMinThreads(workers + threads, completions);
        }
    }
}

namespace ActorBroker.Connect.Runtime;

/// <summary>
/// A private thread pool for one task, so that blocking plug-in code stalls neither other tasks nor the broker. Threads
/// start on demand and exit when idle. There are several, so that code which blocks on its own continuation completes.
/// </summary>
internal sealed class TaskThreads(string name) : SynchronizationContext
{
    private const int MaxThreads = 8;
    private const int IdleTimeoutMs = 5000;

    private readonly Queue<(SendOrPostCallback Callback, object? State)> work = [];
    private int threads;
    private int idle;

    /// <summary>Gets the handler for exceptions from <c>async void</c> methods, which would otherwise end the process.</summary>
    public Action<Exception>? OnUnhandled { get; init; }

    public Task RunAsync(Func<Task> run) => Start(run).Unwrap();

    public Task<T> RunAsync<T>(Func<Task<T>> run) => Start(run).Unwrap();

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (work)
        {
            work.Enqueue((d, state));
            Monitor.Pulse(work);
            if (work.Count > idle && threads < MaxThreads)
            {
                new Thread(Work) { Name = name, IsBackground = true }.UnsafeStart();
                threads++;
            }
        }
    }

    private Task<T> Start<T>(Func<T> run)
    {
        var started = new TaskCompletionSource<T>();
        Post(
            _ =>
            {
                try
                {
                    started.SetResult(run());
                }
                catch (Exception error)
                {
                    started.SetException(error);
                }
            },
            null);
        return started.Task;
    }

    private void Work()
    {
        while (TryTake(out var item))
        {
            try
            {
                SetSynchronizationContext(this);
                item.Callback(item.State);
            }
            catch (Exception error)
            {
                OnUnhandled?.Invoke(error);
            }
        }
    }

    private bool TryTake(out (SendOrPostCallback Callback, object? State) item)
    {
        lock (work)
        {
            while (!work.TryDequeue(out item))
            {
                // Monitor wakes threads in turn, so spare ones would never time out. Three cover a task's loops.
                idle++;
                var isWoken = idle <= 3 && Monitor.Wait(work, IdleTimeoutMs);
                idle--;
                if (!isWoken && work.Count == 0)
                {
                    threads--;
                    return false;
                }
            }

            return true;
        }
    }
}

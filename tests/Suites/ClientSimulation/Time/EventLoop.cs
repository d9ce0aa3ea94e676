using System.Threading.Channels;

namespace ClientSimulation;

/// <summary>
/// Runs the simulation's own code, one callback at a time, and advances virtual time when the process is idle. The loop shares
/// one pool thread with the clients and the brokers' actors, so they are idle when the pool's queue is empty.
/// </summary>
/// <param name="brokerWait">The real time that each step of the clock waits for a broker that owes a response.</param>
/// <param name="advanced">Called with the length of each step.</param>
internal sealed class EventLoop(VirtualClock clock, TimeSpan brokerWait, Action<TimeSpan> advanced) : SynchronizationContext
{
    private readonly Channel<Action> callbacks = Channel.CreateUnbounded<Action>();
    private int freezes;

    /// <summary>Gets or sets the shortest step of the clock. Long steps make idle time cheap, and timers late.</summary>
    public long MinStepMs { get; set; } = 1;

    /// <summary>Gets the connections on which a broker is working on a request.</summary>
    public HashSet<object> Busy { get; } = [];

    public override void Post(SendOrPostCallback callback, object? state) => Post(() => callback(state));

    public void Post(Action callback) => callbacks.Writer.TryWrite(callback);

    public Task DelayAsync(long ms) => Task.Delay(TimeSpan.FromMilliseconds(ms), clock);

    /// <summary>Stops virtual time during work that takes real time.</summary>
    public async Task FreezeAsync(Func<Task> work)
    {
        Interlocked.Increment(ref freezes);
        try
        {
            await Task.Run(work);
        }
        finally
        {
            Post(() => Interlocked.Decrement(ref freezes));
        }
    }

    /// <summary>Runs until <paramref name="main"/> completes. Other tasks are abandoned then.</summary>
    public async Task RunAsync(Func<Task> main)
    {
        RetireExtraWorkers();
        Task? running = null;
        Post(() => running = main());
        while (running is not { IsCompleted: true })
        {
            if (callbacks.Reader.TryRead(out var callback))
            {
                SetSynchronizationContext(this);
                callback();
                SetSynchronizationContext(null);
            }
            else if (ThreadPool.PendingWorkItemCount > 0)
            {
                await Task.Yield();
            }
            else if (Volatile.Read(ref freezes) > 0)
            {
                await callbacks.Reader.WaitToReadAsync();
                RetireExtraWorkers();
            }
            else if (!clock.TryFire() && (Busy.Count == 0 || !await WaitForBrokerAsync()))
            {
                var stepMs = Math.Max(MinStepMs, (clock.NextDueMs ?? 0) - clock.NowMs);
                clock.NowMs += stepMs;
                advanced(TimeSpan.FromMilliseconds(stepMs));
            }
        }

        await running;
    }

    /// <summary>Returns the pool to one worker. It adds more while a node blocks that worker, as it may when it starts.</summary>
    private static void RetireExtraWorkers()
    {
        ThreadPool.GetMaxThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(1, 1);
        ThreadPool.SetMaxThreads(1, ports);
        ThreadPool.SetMaxThreads(workers, ports);
    }

    private async Task<bool> WaitForBrokerAsync()
    {
        using var timeout = new CancellationTokenSource(brokerWait);
        Task wait = callbacks.Reader.WaitToReadAsync(timeout.Token).AsTask();
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return wait.IsCompletedSuccessfully;
    }
}

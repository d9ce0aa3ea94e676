using ActorBroker.Services.Runtime;

namespace ActorBroker.QueueSimulation;

/// <summary>The timers and actors of one run of a node. They wait during a pause, and end with the process.</summary>
internal sealed class SimulatedProcess(Timeline timeline, int id) : TimeProvider, IActorHost
{
    private Queue<Action>? deferred;

    public int Id => id;

    public bool HasExited { get; set; }

    public bool IsPaused => deferred is not null;

    public override long TimestampFrequency => 1000;

    public override long GetTimestamp() => timeline.NowMs;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(1_800_000_000_000 + timeline.NowMs);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Alarm(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public SerialMailbox Spawn(string name, Action endTurn, Action<Exception> fail) => new Actor(this, endTurn, fail);

    public void After(long delayMs, Action action) => timeline.After(delayMs, () =>
    {
        if (deferred is not null)
        {
            deferred.Enqueue(action);
        }
        else if (!HasExited)
        {
            action();
        }
    });

    public Task DelayAsync(long delayMs)
    {
        var done = new TaskCompletionSource();
        After(delayMs, done.SetResult);
        return done.Task;
    }

    public int Latency(int source) => timeline.Latency((8 * source) + id);

    public void Pause() => deferred = [];

    public void Resume()
    {
        var waiting = deferred!;
        deferred = null;
        while (waiting.TryDequeue(out var action))
        {
            action();
        }
    }

    private sealed class Alarm(SimulatedProcess process, Action ring) : ITimer
    {
        private int version;
        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var mine = ++version;
            if (dueTime >= TimeSpan.Zero)
            {
                process.After((long)Math.Ceiling(dueTime.TotalMilliseconds), () =>
                {
                    if (mine == version && !isDisposed)
                    {
                        Change(period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan, period);
                        ring();
                    }
                });
            }

            return !isDisposed;
        }

        public void Dispose() => isDisposed = true;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }

    private sealed class Actor(SimulatedProcess process, Action endTurn, Action<Exception> fail) : SerialMailbox
    {
        private List<Action?> waiting = [];
        private bool isStopped;

        public override void Post(Action? item = null)
        {
            if (!isStopped)
            {
                waiting.Add(item);
                if (waiting.Count == 1)
                {
                    process.After(1 + (process.Latency(0) / 5), RunTurn);
                }
            }
        }

        public override void Stop() => isStopped = true;

        private void RunTurn()
        {
            var items = waiting;
            waiting = [];
            foreach (var item in items.Append(endTurn))
            {
                try
                {
                    item?.Invoke();
                }
                catch (Exception error)
                {
                    fail(error);
                }
            }
        }
    }
}

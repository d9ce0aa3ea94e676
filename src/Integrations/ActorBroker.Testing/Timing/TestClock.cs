namespace ActorBroker.Testing.Timing;

/// <summary>
/// A clock that runs as the system's does, and that may be moved on. Timers that are due run at once then, each once, on the thread that moves it; the others run on the thread pool when their time has come.
/// </summary>
internal sealed class TestClock : TimeProvider, IDisposable
{
    private static readonly TimeSpan LongestSleep = TimeSpan.FromDays(20);

    private readonly Lock gate = new();
    private readonly PriorityQueue<(TestTimer Timer, int Setting), long> timers = new();
    private readonly ITimer alarm;
    private long aheadTicks;

    public TestClock() => alarm = System.CreateTimer(static clock => ((TestClock)clock!).RunDue(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    private long Now => System.GetElapsedTime(0).Ticks + Volatile.Read(ref aheadTicks);

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref aheadTicks));

    public override long GetTimestamp() => Now;

    /// <exception cref="ArgumentOutOfRangeException">It would go back.</exception>
    public void Advance(TimeSpan by)
    {
        if (by < TimeSpan.Zero)
        {
            throw new ArgumentOutOfRangeException(nameof(by), by,
                "Time can only move forward. Start a new cluster to return to an earlier time.");
        }

        Interlocked.Add(ref aheadTicks, by.Ticks);
        RunDue();
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new TestTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Runs what is due; what that sets anew for now runs as well.</summary>
    /// <returns>How many timers ran.</returns>
    public int RunDue()
    {
        for (var count = 0; ; count++)
        {
            TestTimer? due = null;
            lock (gate)
            {
                while (due is null && timers.TryPeek(out var next, out var at))
                {
                    if (next.Timer.Setting == next.Setting && at > Now)
                    {
                        Sleep(at);
                        return count;
                    }

                    timers.Dequeue();
                    due = next.Timer.Setting == next.Setting ? next.Timer : null;
                }

                if (due is null)
                {
                    return count;
                }

                due.SetNext(Now);
            }

            due.Run();
        }
    }

    /// <summary>No timer runs any more.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            timers.Clear();
        }

        alarm.Dispose();
    }

    private void Set(TestTimer timer, long at)
    {
        var isFirst = !timers.TryPeek(out _, out var first) || at < first;
        timers.Enqueue((timer, timer.Setting), at);
        if (isFirst)
        {
            Sleep(at);
        }
    }

    private void Sleep(long until) => alarm.Change(TimeSpan.FromTicks(Math.Clamp(until - Now, 0, LongestSleep.Ticks)) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);

    /// <summary>Each change is another <see cref="Setting"/>; what was set before is passed over when its time comes.</summary>
    private sealed class TestTimer(TestClock clock, TimerCallback callback, object? state) : ITimer
    {
        private TimeSpan period;

        public int Setting { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock.gate)
            {
                Setting++;
                this.period = period;
                if (dueTime != Timeout.InfiniteTimeSpan)
                {
                    clock.Set(this, clock.Now + dueTime.Ticks);
                }

                return true;
            }
        }

        public void SetNext(long now)
        {
            if (period > TimeSpan.Zero)
            {
                clock.Set(this, now + period.Ticks);
            }
        }

        public void Run() => callback(state);

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}

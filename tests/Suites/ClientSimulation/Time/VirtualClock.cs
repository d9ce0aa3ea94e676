namespace ClientSimulation;

/// <summary>A clock that moves only when the event loop advances it, and that knows when its next timer is due.</summary>
internal sealed class VirtualClock : TimeProvider
{
    private readonly Lock gate = new();
    private readonly SortedDictionary<(long DueMs, long Order), VirtualTimer> timers = [];
    private readonly DateTimeOffset start = DateTimeOffset.UtcNow;
    private long nowMs;
    private long order;

    public long NowMs
    {
        get => Volatile.Read(ref nowMs);
        set => Volatile.Write(ref nowMs, value);
    }

    public long? NextDueMs
    {
        get
        {
            lock (gate)
            {
                return timers.Count == 0 ? null : timers.First().Key.DueMs;
            }
        }
    }

    public override long GetTimestamp() => NowMs * (TimestampFrequency / 1000);

    public override DateTimeOffset GetUtcNow() => start.AddMilliseconds(NowMs);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>Runs the earliest timer if it is due.</summary>
    public bool TryFire()
    {
        VirtualTimer timer;
        lock (gate)
        {
            if (timers.FirstOrDefault() is not { Value: not null } first || first.Key.DueMs > NowMs)
            {
                return false;
            }

            timer = first.Value;
            timer.Rearm();
        }

        timer.Fire();
        return true;
    }

    private sealed class VirtualTimer(VirtualClock clock, TimerCallback callback, object? state) : ITimer
    {
        private (long DueMs, long Order) key;
        private TimeSpan interval;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (clock.gate)
            {
                clock.timers.Remove(key);
                interval = period > TimeSpan.Zero ? period : Timeout.InfiniteTimeSpan;
                if (dueTime != Timeout.InfiniteTimeSpan)
                {
                    key = (clock.NowMs + (long)Math.Ceiling(dueTime.TotalMilliseconds), ++clock.order);
                    clock.timers.Add(key, this);
                }

                return true;
            }
        }

        public void Rearm() => Change(interval, interval);

        public void Fire() => callback(state);

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}

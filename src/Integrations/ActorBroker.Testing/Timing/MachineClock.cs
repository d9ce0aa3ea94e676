namespace ActorBroker.Testing.Timing;

/// <summary>A machine's clocks. Like a wrong time server or a sleep, a skew moves the wall clock but not the monotonic one.</summary>
internal sealed class MachineClock(TimeProvider inner) : TimeProvider
{
    private long skewTicks;

    public TimeSpan Skew
    {
        get => new(Volatile.Read(ref skewTicks));
        set => Volatile.Write(ref skewTicks, value.Ticks);
    }

    public override long TimestampFrequency => inner.TimestampFrequency;

    public override DateTimeOffset GetUtcNow() => inner.GetUtcNow() + Skew;

    public override long GetTimestamp() => inner.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        inner.CreateTimer(callback, state, dueTime, period);
}

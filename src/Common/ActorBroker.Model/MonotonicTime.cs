namespace ActorBroker.Model;

/// <summary>
/// A moment of a clock that never goes back, to the millisecond. Only the difference of two moments of one clock means something. What people and records call the time is
/// the wall clock's: a <c>long</c>, milliseconds since 1970.
/// </summary>
public readonly record struct MonotonicTime : IComparable<MonotonicTime>
{
    private readonly long ms;

    private MonotonicTime(long ms) => this.ms = ms;

    /// <summary>Where the clock begins: no moment is earlier.</summary>
    public static MonotonicTime Zero => default;

    /// <summary>The present moment.</summary>
    public static MonotonicTime Of(TimeProvider time) => new((long)time.GetElapsedTime(0).TotalMilliseconds);

    public int CompareTo(MonotonicTime other) => ms.CompareTo(other.ms);

    public static MonotonicTime Max(MonotonicTime left, MonotonicTime right) => left > right ? left : right;

    /// <summary>Adds milliseconds. A sum that would overflow yields the latest representable time.</summary>
    public static MonotonicTime operator +(MonotonicTime time, long ms) =>
        new(ms > 0 && time.ms > long.MaxValue - ms ? long.MaxValue : time.ms + ms);

    /// <summary>The milliseconds from <paramref name="from"/> to <paramref name="to"/>.</summary>
    public static long operator -(MonotonicTime to, MonotonicTime from) => to.ms - from.ms;

    public static bool operator <(MonotonicTime left, MonotonicTime right) => left.ms < right.ms;

    public static bool operator >(MonotonicTime left, MonotonicTime right) => left.ms > right.ms;

    public static bool operator <=(MonotonicTime left, MonotonicTime right) => left.ms <= right.ms;

    public static bool operator >=(MonotonicTime left, MonotonicTime right) => left.ms >= right.ms;

    public override string ToString() => $"{ms} ms";
}

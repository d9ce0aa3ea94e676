namespace ActorBroker.Model;

/// <summary>
/// A node's wall clock, checked against the time that a majority of the brokers agrees on. It carries the last agreed time
/// forward on the monotonic clock, so it detects a jump in the very reading that would have returned it. Thread-safe.
/// </summary>
/// <param name="local">The node's own clocks. Timers and timestamps come from it unchanged.</param>
/// <param name="maxOffsetMs">The largest difference from the cluster's time at which the local wall clock is used.</param>
internal sealed class ClusterClock(TimeProvider local, long maxOffsetMs) : TimeProvider
{
    private const long Unknown = long.MinValue;

    /// <summary>The cluster's time minus the monotonic time, in milliseconds.</summary>
    private long anchorMs = Unknown;

    public TimeProvider Local => local;

    /// <summary>Gets the local wall clock's reading, in milliseconds since 1970.</summary>
    public long LocalMs => local.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Gets the local wall clock minus the cluster's time, in milliseconds; 0 while the latter is unknown.</summary>
    public long OffsetMs => OffsetOf(LocalMs);

    public ClockCondition Condition =>
        Volatile.Read(ref anchorMs) == Unknown ? ClockCondition.Unconfirmed
        : Math.Abs(OffsetMs) > maxOffsetMs ? ClockCondition.Wrong
        : ClockCondition.Confirmed;

    public override long TimestampFrequency => local.TimestampFrequency;

    private long MonotonicMs => (long)local.GetElapsedTime(0).TotalMilliseconds;

    /// <summary>Accepts the cluster's time, unless the response that carried it was too slow to be meaningful.</summary>
    /// <param name="clusterTimeMs">The time at which the controller handled the request, in milliseconds since 1970.</param>
    /// <param name="roundTripMs">The time between the request and its response.</param>
    /// <returns>Whether <see cref="GetUtcNow"/> has been returning a wrong time, which callers may have stored.</returns>
    public bool Synchronize(long clusterTimeMs, long roundTripMs)
    {
        if (roundTripMs > maxOffsetMs)
        {
            return false;
        }

        var nowMs = clusterTimeMs + (roundTripMs / 2);
        var wasWrong = Condition == ClockCondition.Unconfirmed && Math.Abs(LocalMs - nowMs) > maxOffsetMs;
        Volatile.Write(ref anchorMs, nowMs - MonotonicMs);
        return wasWrong;
    }

    /// <summary>Returns the local time if it is unconfirmed or close to the cluster's, and otherwise the cluster's time.</summary>
    public override DateTimeOffset GetUtcNow()
    {
        var now = local.GetUtcNow();
        var offsetMs = OffsetOf(now.ToUnixTimeMilliseconds());
        return Math.Abs(offsetMs) > maxOffsetMs ? now.AddMilliseconds(-offsetMs) : now;
    }

    public override long GetTimestamp() => local.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        local.CreateTimer(callback, state, dueTime, period);

    private long OffsetOf(long localMs) => Volatile.Read(ref anchorMs) is not Unknown and var anchor ? localMs - anchor - MonotonicMs : 0;
}

namespace ActorBroker.Model;

/// <summary>Bounds durations from settings and requests, where <see cref="long.MaxValue"/> commonly means "never".</summary>
internal static class DurationLimit
{
    /// <summary>
    /// 100 years. Added to the current time, this still fits a <see cref="DateTimeOffset"/> and the 64-bit nanosecond
    /// clocks of Java and Go clients.
    /// </summary>
    public const long MaxMs = 36_525 * TimeSpan.MillisecondsPerDay;

    public static long Clamp(long durationMs) => Math.Clamp(durationMs, -MaxMs, MaxMs);

    public static TimeSpan ToTimeSpan(long durationMs) => TimeSpan.FromMilliseconds(Clamp(durationMs));
}

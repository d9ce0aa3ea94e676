using System.Runtime.CompilerServices;

namespace ActorBroker.Streams;

/// <summary>Conversions and arithmetic for Kafka's time unit.</summary>
internal static class Milliseconds
{
    public static long Of(TimeSpan duration, long minMs = 0, [CallerArgumentExpression(nameof(duration))] string? name = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.FromMilliseconds(minMs), name);
        return duration.Ticks / TimeSpan.TicksPerMillisecond;
    }

    /// <summary>Adds a duration that is not negative. The sum saturates, since producers can set any timestamp.</summary>
    public static long Add(long timeMs, long durationMs) => timeMs > long.MaxValue - durationMs ? long.MaxValue : timeMs + durationMs;
}

using System.Diagnostics;

namespace ActorBroker.Platform;

/// <summary>Limits the time that a thread loses to slow work which it could have left to the thread pool. Not thread-safe.</summary>
/// <param name="slowMs">The duration from which work has probably waited for a disk.</param>
internal sealed class InlineBackoff(int slowMs)
{
    /// <summary>After slow work, the thread uses the pool for this multiple of the work's duration.</summary>
    private const int Factor = 20;

    private static readonly long MaxTicks = 10 * Stopwatch.Frequency;

    private readonly long slowTicks = slowMs * (Stopwatch.Frequency / 1000);
    private long endsAt;

    /// <summary>Gets whether the thread must leave such work to the pool.</summary>
    public bool IsActive => Stopwatch.GetTimestamp() < endsAt;

    /// <summary>Starts the backoff if the work that has just ended was slow, and returns whether it was.</summary>
    /// <param name="startedAt">A timestamp of <see cref="Stopwatch"/>.</param>
    public bool StartIfSlow(long startedAt)
    {
        var now = Stopwatch.GetTimestamp();
        if (now - startedAt < slowTicks)
        {
            return false;
        }

        endsAt = now + Math.Min(Factor * (now - startedAt), MaxTicks);
        return true;
    }
}

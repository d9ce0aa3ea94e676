namespace ActorBroker.Replicas.Pacing;

/// <summary>
/// Finds the highest catch-up rate at which 99 % of a node's produce requests meet the latency target. It has no I/O
/// and no clock.
/// </summary>
/// <param name="latencyIncreasePercent">How far the target is above the quiet p99.</param>
/// <param name="minRate">The lowest rate, in bytes per second.</param>
internal sealed class PacingCore(int latencyIncreasePercent, double minRate)
{
    /// <summary>The time between steps while there is traffic.</summary>
    public const long IntervalMs = 250;

    /// <summary>The time after which producers, or catch-up traffic, count as gone.</summary>
    public const long IdleMs = 2_000;

    private const double SlowShare = 0.01;
    private const double Growth = 1.25;
    private const double StartFactor = 4;

    /// <summary>Bounds how long one stall keeps the rate from growing.</summary>
    private const int MaxDebtIntervals = 40;

    /// <summary>Bounds the unused allowance that excuses a later outlier.</summary>
    private const int MaxSavedIntervals = 4;

    private readonly LatencyBaseline quiet = new();

    /// <summary>Includes catch-up traffic, so it bounds the quiet latency. A new node gets its first producers while it copies.</summary>
    private readonly LatencyBaseline recent = new();

    private long withoutRequestsMs = IdleMs;
    private long withoutCatchUpMs = IdleMs;

    /// <summary>Slow requests beyond the allowed share. The rate grows only after fast requests have made up for them.</summary>
    private double debt;

    /// <summary>Gets the allowed bytes per second; infinite on a node without producers.</summary>
    public double Rate { get; private set; } = double.PositiveInfinity;

    public double TargetMs => Math.Min(quiet.P99Ms, recent.P99Ms) * (1 + (latencyIncreasePercent / 100.0));

    /// <param name="requests">The requests completed in the interval.</param>
    /// <param name="catchUpBytes">The part of the rate that was used in the interval.</param>
    public void Step(long elapsedMs, LatencyCounts requests, long catchUpBytes)
    {
        // An overdue step means that nothing happened after the regular end of the interval.
        var overdueMs = Math.Max(0, elapsedMs - IntervalMs);
        withoutRequestsMs = requests.Total > 0 ? overdueMs : withoutRequestsMs + elapsedMs;
        withoutCatchUpMs = catchUpBytes > 0 ? overdueMs : withoutCatchUpMs + elapsedMs;

        // Latency that persists at the lowest rate has another cause, such as a new workload.
        var isQuiet = withoutCatchUpMs >= IdleMs || Rate <= minRate;
        if (withoutRequestsMs >= IdleMs)
        {
            (Rate, debt) = (double.PositiveInfinity, 0);
        }
        else if (withoutCatchUpMs >= IdleMs && debt > 0)
        {
            // A gap between two moves must not undo a slowdown.
            (Rate, debt) = (Math.Min(Rate, minRate * StartFactor), debt - (requests.Total * SlowShare));
        }
        else if (withoutCatchUpMs >= IdleMs || double.IsInfinity(Rate))
        {
            (Rate, debt) = (minRate * StartFactor, 0);
        }
        else
        {
            Adjust(requests, catchUpBytes * 1000.0 / elapsedMs);
        }

        recent.Learn(requests, elapsedMs);
        if (isQuiet)
        {
            quiet.Learn(requests, elapsedMs);
        }
    }

    private void Adjust(LatencyCounts requests, double usedRate)
    {
        var allowed = requests.Total * SlowShare;
        var excess = requests.CountAbove(TargetMs) - allowed;
        debt = Math.Clamp(debt + excess, -allowed * MaxSavedIntervals, allowed * MaxDebtIntervals);
        if (debt > 0 && excess > 0)
        {
            Rate = Math.Max(minRate, Math.Clamp(usedRate, Rate / 2, Rate) / 2);
        }
        else if (debt <= 0 && usedRate >= Rate / 2)
        {
            Rate *= Growth;
        }
    }
}

namespace ActorBroker.Diagnosis;

/// <summary>How a log grows.</summary>
/// <param name="MostBytes">Where it stops to grow, since old records go; null for never.</param>
internal readonly record struct LogGrowth(long SizeBytes, double BytesPerSecond, double? MostBytes);

/// <summary>Says when a disk is full if the logs on it go on as they do.</summary>
internal static class DiskForecast
{
    /// <returns>Null when all logs stop to grow before.</returns>
    public static TimeSpan? TimeUntilFull(IEnumerable<LogGrowth> logs, long freeBytes)
    {
        // Each log grows in a straight line up to its end, so the sum bends where one ends.
        var growing = logs.Where(static log => log.BytesPerSecond > 0).Select(static log => (log.BytesPerSecond, Seconds: SecondsLeft(log))).Where(static log => log.Seconds > 0).OrderBy(static log => log.Seconds).ToArray();
        var rate = growing.Sum(static log => log.BytesPerSecond);
        var (free, now) = ((double)Math.Max(0, freeBytes), 0.0);
        foreach (var (ending, seconds) in growing)
        {
            if ((seconds - now) * rate >= free)
            {
                break;
            }

            free -= (seconds - now) * rate;
            now = seconds;
            rate -= ending;
        }

        // What is left of the rate after the last log has ended are errors of rounding.
        var left = growing.Length == 0 || now >= growing[^1].Seconds ? double.PositiveInfinity : free / rate;
        return now + left < TimeSpan.MaxValue.TotalSeconds ? TimeSpan.FromSeconds(now + left) : null;
    }

    private static double SecondsLeft(LogGrowth log) => log.MostBytes is { } most ? Math.Max(0, most - log.SizeBytes) / log.BytesPerSecond : double.PositiveInfinity;
}

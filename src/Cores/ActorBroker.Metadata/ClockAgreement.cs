namespace ActorBroker.Metadata;

/// <summary>Finds the time on which the brokers agree.</summary>
internal static class ClockAgreement
{
    /// <summary>Returns the median of the readings if more than half of them, and at least two, are close to it; otherwise null.</summary>
    /// <param name="readingsMs">The brokers' wall clocks at one instant.</param>
    /// <param name="acceptsOne">Whether a single reading suffices, because no other broker can supply one.</param>
    public static long? Find(List<long> readingsMs, long maxOffsetMs, bool acceptsOne)
    {
        if (readingsMs.Count < (acceptsOne ? 1 : 2))
        {
            return null;
        }

        readingsMs.Sort();
        var median = readingsMs[(readingsMs.Count - 1) / 2];
        return readingsMs.Count(reading => Math.Abs(reading - median) <= maxOffsetMs) * 2 > readingsMs.Count ? median : null;
    }
}

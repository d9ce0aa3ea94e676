using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>A group's backlogs at one time.</summary>
/// <param name="AgeMs">The age of the oldest unread record.</param>
/// <param name="Moves">The number of measurements so far in which a position had changed.</param>
internal sealed record LagSample(long AtMs, long Records, long AgeMs, long Moves, IReadOnlyDictionary<TopicPartition, Backlog> Backlogs);

/// <summary>Compares a group's lag with that of one to two minutes ago. Not thread-safe.</summary>
internal sealed class LagTrend
{
    private const long WindowMs = 60_000;

    /// <summary>Over a shorter time, the lag mostly shows when the group last committed.</summary>
    private const long MinEstimateWindowMs = 8_000;

    private const int MinPartitionsForHotSpot = 2;

    private LagSample? older;
    private LagSample? newer;

    /// <param name="isNewStart">Whether earlier samples say nothing about the present rate.</param>
    public void Add(LagSample sample, bool isNewStart)
    {
        // A sample with other partitions cannot be compared.
        if (isNewStart || sample.Records == 0 || older?.Backlogs.Count != sample.Backlogs.Count)
        {
            older = newer = sample.Records == 0 ? null : sample;
        }
        else if (sample.AtMs - newer!.AtMs >= WindowMs)
        {
            older = newer;
            newer = sample;
        }
    }

    /// <summary>Returns the time until the lag is gone at its present rate; null unless the group's own progress shrinks it.</summary>
    public TimeSpan? EstimateCatchUp(LagSample now, int minMoves) =>
        older is { } then && now.AtMs - then.AtMs >= MinEstimateWindowMs && now.Records < then.Records && now.Moves - then.Moves >= minMoves
            ? TimeSpan.FromSeconds(Math.Ceiling(Math.Min(
                int.MaxValue, now.Records * ((now.AtMs - then.AtMs) / 1000.0) / (then.Records - now.Records))))
            : null;

    /// <summary>Returns how long the lag has grown in both records and age; null unless it has for a whole window.</summary>
    public long? FindGrowthMs(LagSample now, long minWindowMs) =>
        older is { } then && now.AtMs - then.AtMs is var elapsedMs && elapsedMs >= Math.Clamp(minWindowMs, MinEstimateWindowMs, WindowMs)
        && now.Records > then.Records && now.AgeMs - then.AgeMs >= elapsedMs / 20
            ? elapsedMs
            : null;

    /// <summary>Returns the partition that has most of the lag, and receives at least twice as much as its topic's others.</summary>
    public TopicPartition? FindHotPartition(LagSample now)
    {
        var (worst, backlog) = now.Backlogs.MaxBy(static pair => pair.Value.Records);
        var others = now.Backlogs.Keys.Where(partition => partition.Topic == worst.Topic && partition != worst).ToList();
        return others.Count + 1 >= MinPartitionsForHotSpot && 2 * backlog.Records > now.Records
            && Inflow(worst) > 2 * others.Average(Inflow)
                ? worst
                : null;

        long Inflow(TopicPartition partition) =>
            older!.Backlogs.TryGetValue(partition, out var then) ? now.Backlogs[partition].End - then.End : 0;
    }
}

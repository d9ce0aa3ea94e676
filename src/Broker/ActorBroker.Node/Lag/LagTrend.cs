using ActorBroker.Model;
using ActorBroker.Model.Figures;

namespace ActorBroker.Node.Lag;

/// <summary>A group's backlogs at one time.</summary>
/// <param name="AgeMs">The age of the oldest unread record.</param>
internal sealed record LagSample(long AtMs, long Records, long AgeMs, IReadOnlyDictionary<TopicPartition, Backlog> Backlogs);

/// <summary>Compares a group's lag with that of one to two minutes ago. Not thread-safe.</summary>
internal sealed class LagTrend
{
    private const long WindowMs = 60_000;

    /// <summary>Over a shorter time, the lag mostly shows when the group last committed.</summary>
    private const long MinEstimateWindowMs = 8_000;

    private const int MinPartitionsForHotSpot = 2;

    private LagSample? older;
    private LagSample? newer;

    public void Add(LagSample sample)
    {
        // A sample with other partitions cannot be compared.
        if (sample.Records == 0 || older?.Backlogs.Count != sample.Backlogs.Count)
        {
            older = newer = sample.Records == 0 ? null : sample;
        }
        else if (sample.AtMs - newer!.AtMs >= WindowMs)
        {
            older = newer;
            newer = sample;
        }
    }

    /// <summary>Returns the time until the lag is gone at its present rate; null unless it shrinks.</summary>
    public TimeSpan? EstimateCatchUp(LagSample now) =>
        older is { } then && now.AtMs - then.AtMs >= MinEstimateWindowMs && now.Records < then.Records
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

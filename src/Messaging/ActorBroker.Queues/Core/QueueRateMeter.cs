namespace ActorBroker.Queues.Core;

/// <summary>A queue's messages per second.</summary>
internal sealed record QueueRates(double Published, double Delivered, double Redelivered, double Acknowledged)
{
    public double PushedAutoAck { get; init; }

    public double Pulled { get; init; }

    public double PulledAutoAck { get; init; }
}

/// <summary>Averages a queue's counters over the last 5 to 10 seconds. It has no clock. This class is thread-safe.</summary>
internal sealed class QueueRateMeter(long startMs)
{
    private const int IntervalMs = 5000;

    /// <summary>Keeps the first messages of a queue from looking like a flood.</summary>
    private const int MinWindowMs = 1000;

    private static readonly QueueCounters Zero = new();

    private volatile Window window = new(startMs, Zero, startMs, Zero);

    /// <summary>Must be called about once a second, with counters that do not change afterwards.</summary>
    public void Sample(QueueCounters counters, long nowMs)
    {
        if (window is var last && nowMs - last.NextMs >= IntervalMs)
        {
            window = new(last.NextMs, last.Next, nowMs, counters);
        }
    }

    public QueueRates Read(QueueCounters counters, long nowMs)
    {
        var (fromMs, from, _, _) = window;
        return new(
            Rate(counters.Published - from.Published), Rate(counters.Delivered - from.Delivered),
            Rate(counters.Redelivered - from.Redelivered), Rate(counters.Acknowledged - from.Acknowledged))
        {
            PushedAutoAck = Rate(counters.PushedAutoAck - from.PushedAutoAck),
            Pulled = Rate(counters.Pulled - from.Pulled),
            PulledAutoAck = Rate(counters.PulledAutoAck - from.PulledAutoAck),
        };

        double Rate(long count) => 1000.0 * Math.Max(0, count) / Math.Max(MinWindowMs, nowMs - fromMs);
    }

    private sealed record Window(long StartMs, QueueCounters Start, long NextMs, QueueCounters Next);
}

namespace ActorBroker.Queues.Core;

/// <summary>Predicts the number of events in the next 100 ms from the last ones. It has no clock.</summary>
internal sealed class RecentCount
{
    private const int WindowMs = 100;

    /// <summary>Rarer events can afford a write each, so they are not predicted.</summary>
    private const int MinCount = 8;

    private long windowEndMs;
    private long previous;
    private long current;

    public long Expected => Math.Max(previous, current) is >= MinCount and var count ? count : 0;

    /// <summary>Gets the time at which the prediction falls, unless there are more events.</summary>
    public long NextChangeMs => Expected > 0 ? windowEndMs : long.MaxValue;

    public void Add() => current++;

    public void Advance(long nowMs)
    {
        if (nowMs >= windowEndMs || nowMs < windowEndMs - WindowMs)
        {
            previous = nowMs < windowEndMs + WindowMs ? current : 0;
            current = 0;
            windowEndMs = nowMs + WindowMs;
        }
    }
}

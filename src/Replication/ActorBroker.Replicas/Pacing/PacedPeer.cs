using ActorBroker.Model;

namespace ActorBroker.Replicas.Pacing;

/// <summary>The catch-up traffic with one other node: a token bucket that serves partitions in order of arrival.</summary>
internal sealed class PacedPeer(MonotonicTime createdAt)
{
    /// <summary>Pushes for in-sync replicas queue behind a burst, so a burst holds only this much of the rate.</summary>
    private const double BurstSeconds = 0.01;

    private const int MinGrantBytes = 64 << 10;
    private const int MaxGrantBytes = 1 << 20;

    private readonly Queue<PacedCopy> waiting = new();
    private MonotonicTime refilledAt = createdAt;
    private double tokens;

    /// <summary>Gets or sets the bytes sent and received in the current interval.</summary>
    public long Bytes { get; set; }

    public MonotonicTime ActiveAt { get; set; } = createdAt;

    public MonotonicTime NextReportAt { get; set; } = createdAt;

    /// <summary>Gets or sets the rate that the peer accepts, and when that limit expires.</summary>
    public (double Rate, MonotonicTime Until) Limit { get; set; } = (0, createdAt);

    public bool HasWaiting => waiting.Count > 0;

    public void Enqueue(PacedCopy copy)
    {
        if (!copy.IsQueued && copy.Granted == 0)
        {
            copy.IsQueued = true;
            waiting.Enqueue(copy);
        }
    }

    /// <summary>Corrects a grant by the size of the read, which is smaller at the log end and larger for a large batch.</summary>
    public void Settle(PacedCopy copy, int bytes)
    {
        tokens += copy.Granted - bytes;
        copy.Granted = 0;
    }

    /// <summary>Grants reads as far as the rate allows, and wakes their leaders, except for the caller.</summary>
    public void Serve(double localRate, MonotonicTime now, PacedCopy? caller = null)
    {
        var rate = now < Limit.Until ? Math.Min(localRate, Limit.Rate) : localRate;
        tokens = double.IsInfinity(rate) ? rate : Math.Min(rate * BurstSeconds, tokens + (rate * (now - refilledAt) / 1000));
        refilledAt = now;
        while (tokens >= 0 && waiting.TryDequeue(out var copy))
        {
            copy.IsQueued = false;
            copy.Granted = double.IsInfinity(rate) ? int.MaxValue : (int)Math.Clamp(rate * BurstSeconds, MinGrantBytes, MaxGrantBytes);
            tokens -= copy.Granted;
            if (copy != caller)
            {
                copy.Wake();
            }
        }
    }
}

using ActorBroker.Model;

namespace ActorBroker.Server.Quotas;

/// <summary>What is counted together for a quota. Any thread.</summary>
internal sealed class QuotaMeter(QuotaWindows windows)
{
    private readonly Lock gate = new();
    private readonly WindowedRate rate = new();
    private MonotonicTime lastUsed;

    /// <summary>Whether another one has taken its place, since nothing had come for long.</summary>
    public bool IsDropped { get; private set; }

    public MonotonicTime LastUsed
    {
        get
        {
            lock (gate)
            {
                return lastUsed;
            }
        }
    }

    /// <summary>Counts, whatever the limit; false when nothing is counted here any more.</summary>
    /// <param name="throttleMs">For how long the limit wants nothing more to come.</param>
    /// <param name="wasMostlyUnused">Whether at least half of the quota was unused before this value.</param>
    public bool TryAdd(double value, double limit, MonotonicTime now, out int throttleMs, out bool wasMostlyUnused)
    {
        lock (gate)
        {
            (throttleMs, wasMostlyUnused) = (0, false);
            if (IsDropped)
            {
                return false;
            }

            lastUsed = now;
            wasMostlyUnused = rate.Total(now, windows) <= windows.MostAtOnce(limit) / 2;
            rate.Add(value, now, windows);
            throttleMs = (int)Math.Min(rate.ThrottleMs(limit, now, windows), int.MaxValue);
            return true;
        }
    }

    public double PerSecond(MonotonicTime now)
    {
        lock (gate)
        {
            return rate.PerSecond(now, windows);
        }
    }

    /// <summary>Stops counting, unless something came since.</summary>
    public bool TryDrop(MonotonicTime silentSince)
    {
        lock (gate)
        {
            return IsDropped = lastUsed <= silentSince;
        }
    }
}

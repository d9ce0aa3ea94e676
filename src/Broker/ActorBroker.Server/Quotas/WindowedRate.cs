using ActorBroker.Model;

namespace ActorBroker.Server.Quotas;

/// <summary>Over how many windows of which size a rate is measured.</summary>
public readonly record struct QuotaWindows(int Count, int SizeMs)
{
    public long TotalMs => (long)Count * SizeMs;

    /// <summary>So much may come at once to who was silent, and the rate is still kept: what fills all windows but the newest.</summary>
    public double MostAtOnce(double limit) => limit * (Count - 1) * SizeMs / 1_000;
}

/// <summary>
/// A rate over the last windows, measured as Kafka measures it, so that throttle times are Kafka's: windows begin when something comes and the last one is over, one counts
/// until nothing of it is younger than all windows together, and the time is never taken for shorter than all windows but one. Not safe for several threads.
/// </summary>
internal sealed class WindowedRate
{
    private Window[] windows = new Window[1];
    private int count;
    private int current;

    public void Add(double value, MonotonicTime now, QuotaWindows over)
    {
        if (count == 0)
        {
            Begin(0, now);
            count = 1;
        }
        else if (now - windows[current].Began >= over.SizeMs)
        {
            // One more than are measured, since the oldest may overlap the beginning of the time.
            current = (current + 1) % (over.Count + 1);
            if (current >= count)
            {
                count = current + 1;
                Grow(over.Count + 1);
            }

            Begin(current, now);
        }

        windows[current].Value += value;
        windows[current].Last = now;
    }

    /// <summary>What came in the time that counts.</summary>
    public double Total(MonotonicTime now, QuotaWindows over)
    {
        var total = 0.0;
        for (var i = 0; i < count; i++)
        {
            if (now - windows[i].Last >= over.TotalMs)
            {
                Begin(i, now);
            }

            total += windows[i].Value;
        }

        return total;
    }

    /// <summary>What came in a second, as limits see it.</summary>
    public double PerSecond(MonotonicTime now, QuotaWindows over) => Total(now, over) * 1_000 / ElapsedMs(now, over);

    /// <summary>For how long nothing more should come, so that the rate is at its limit again, in milliseconds; 0 when it is not above.</summary>
    public long ThrottleMs(double limit, MonotonicTime now, QuotaWindows over)
    {
        var total = Total(now, over);
        var elapsedMs = ElapsedMs(now, over);
        var rate = total * 1_000 / elapsedMs;
        return rate <= limit ? 0 : (long)Math.Min(Math.Floor(((rate - limit) / limit * elapsedMs) + 0.5), long.MaxValue / 2);
    }

    private long ElapsedMs(MonotonicTime now, QuotaWindows over)
    {
        var oldest = now;
        for (var i = 0; i < count; i++)
        {
            oldest = windows[i].Began < oldest ? windows[i].Began : oldest;
        }

        var elapsedMs = now - oldest;
        var missing = over.Count - 1 - (elapsedMs / over.SizeMs);
        return Math.Max(1, missing > 0 ? elapsedMs + (missing * over.SizeMs) : elapsedMs);
    }

    private void Begin(int window, MonotonicTime now) => windows[window] = new Window { Began = now, Last = now };

    private void Grow(int most)
    {
        if (windows.Length < count)
        {
            Array.Resize(ref windows, Math.Min(most, 2 * windows.Length));
        }
    }

    private struct Window
    {
        public MonotonicTime Began;
        public MonotonicTime Last;
        public double Value;
    }
}

namespace ActorBroker.Model.Metrics;

/// <summary>Measures a rate over the last one to two minutes without a timer. Thread-safe.</summary>
internal sealed class RecentRate(long startMs)
{
    private const long WindowMs = 60_000;

    private long total;
    private Window window = new(startMs, 0, 0);

    public void Add(long amount, long nowMs)
    {
        WindowAt(nowMs);
        Interlocked.Add(ref total, amount);
    }

    public long PerSecond(long nowMs)
    {
        var current = WindowAt(nowMs);
        return (Volatile.Read(ref total) - current.TotalAtPreviousStart) * 1_000 / (WindowMs + Math.Max(0, nowMs - current.StartMs));
    }

    private Window WindowAt(long nowMs)
    {
        var current = Volatile.Read(ref window);
        if (nowMs - current.StartMs < WindowMs)
        {
            return current;
        }

        var (passed, sum) = ((nowMs - current.StartMs) / WindowMs, Volatile.Read(ref total));
        var next = new Window(current.StartMs + (passed * WindowMs), sum, passed == 1 ? current.TotalAtStart : sum);
        Interlocked.CompareExchange(ref window, next, current);
        return next;
    }

    private sealed record Window(long StartMs, long TotalAtStart, long TotalAtPreviousStart);
}

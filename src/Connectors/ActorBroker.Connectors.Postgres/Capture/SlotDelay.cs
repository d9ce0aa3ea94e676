namespace ActorBroker.Connectors.Postgres.Capture;

/// <summary>Holds back each stored LSN for <c>lsn.flush.delay.ms</c> before the slot may release it.</summary>
internal sealed class SlotDelay(TimeSpan delay)
{
    private const int MaxSamples = 100;

    /// <summary>Half of it is longer than the interval between status updates.</summary>
    private static readonly TimeSpan ReportCycle = TimeSpan.FromSeconds(5);

    private readonly Queue<(TimeSpan At, long Lsn)> waiting = [];
    private TimeSpan nextSampleAt;
    private long sampled;
    private long due;

    /// <summary>Returns the flush position for the next status update; 0 leaves the slot unchanged.</summary>
    /// <param name="stored">The highest stored LSN.</param>
    /// <param name="now">A monotonic time from 0.</param>
    public long LsnToReport(long stored, TimeSpan now)
    {
        if (delay == TimeSpan.Zero)
        {
            return stored;
        }

        if (stored > sampled && now >= nextSampleAt)
        {
            waiting.Enqueue((now, stored));
            (sampled, nextSampleAt) = (stored, now + (delay / MaxSamples));
        }

        while (waiting.TryPeek(out var oldest) && now - oldest.At >= delay)
        {
            due = waiting.Dequeue().Lsn;
        }

        // A server that shuts down waits until the client has flushed everything, unless the client reports no flush position.
        return now.Ticks % ReportCycle.Ticks < ReportCycle.Ticks / 2 ? due : 0;
    }
}

namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Decides how many events a subscription takes from its entity. It does no I/O, has no clock, and is not thread-safe.</summary>
/// <remarks>
/// The window grows while all its attempts hang, so that they do not hold back other events. During an outage it has one event, so that
/// a backlog costs neither CPU time nor its events' attempts.
/// </remarks>
internal sealed class PushWindow
{
    /// <summary>The number of consecutive failures that show an outage. Fewer events are each retried on their own schedule.</summary>
    private const int OutageThreshold = 256;

    private const int UsualSize = 64;
    private const int StallMs = 1000;

    private int size;
    private int open;
    private int failures;
    private long outageStartMs;
    private long progressMs;

    /// <summary>Gets the time at which one more event is tried; <see cref="long.MaxValue"/> unless there is an outage.</summary>
    public long ProbeAtMs { get; private set; } = long.MaxValue;

    /// <summary>Gets whether so much credit is used up that it must be replaced before the next periodic check.</summary>
    public bool IsLow => failures < OutageThreshold && size - open >= Math.Min(size, UsualSize) / 4;

    /// <summary>Returns the pause between attempts to reach a destination. It grows with the time for which that has failed.</summary>
    public static long PauseMs(long failingMs) => Math.Clamp(failingMs / 4, 1000, 30_000);

    /// <summary>Adjusts the size. Call it periodically.</summary>
    public void Review(int inFlight, int maxSize, long nowMs)
    {
        var isStalled = inFlight >= size && nowMs - progressMs >= StallMs;
        progressMs = isStalled || inFlight < size ? nowMs : progressMs;
        size = Math.Min(maxSize, Math.Clamp(isStalled ? size + UsualSize : size, UsualSize, inFlight + UsualSize));
    }

    /// <summary>Counts the end of an attempt.</summary>
    public void Complete(bool isOutage, long nowMs)
    {
        open--;
        progressMs = nowMs;
        outageStartMs = failures < OutageThreshold ? nowMs : outageStartMs;
        failures = isOutage ? Math.Min(failures + 1, OutageThreshold) : 0;
        ProbeAtMs = failures == OutageThreshold ? nowMs + PauseMs(nowMs - outageStartMs) : long.MaxValue;
    }

    /// <summary>Returns the credit to grant now.</summary>
    public int TakeCredit(long nowMs)
    {
        var credit = Math.Max(0, (failures < OutageThreshold ? size : nowMs >= ProbeAtMs ? 1 : 0) - open);
        open += credit;
        return credit;
    }
}

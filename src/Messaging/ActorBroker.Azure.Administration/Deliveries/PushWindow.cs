namespace ActorBroker.Azure.Administration.Deliveries;

/// <summary>Decides how many events a subscription takes from its entity. It does no I/O, has no clock, and is not thread-safe.</summary>
/// <remarks>During an outage it takes one at a time, so that a backlog costs neither CPU time nor its events' attempts.</remarks>
internal sealed class DeliveryWindow
{
    /// <summary>The number of consecutive failures that show an outage. Fewer events are each retried on their own schedule.</summary>
    public const int OutageThreshold = 256;

    private int open;
    private int failures;
    private long outageStartMs;

    /// <summary>Gets or sets the number of events that may be in flight.</summary>
    public int Size { get; set; }

    /// <summary>Gets the time at which one more event is tried; <see cref="long.MaxValue"/> unless there is an outage.</summary>
    public long ProbeAtMs { get; private set; } = long.MaxValue;

    /// <summary>Gets whether so much credit is used up that it must be replaced before the next periodic check.</summary>
    public bool IsLow => failures < OutageThreshold && open <= Size * 3 / 4;

    /// <summary>Returns the pause between attempts to reach a destination. It grows with the time for which that has failed.</summary>
    public static long PauseMs(long failingMs) => Math.Clamp(failingMs / 4, 1000, 30_000);

    /// <summary>Counts the end of an attempt.</summary>
    public void Complete(bool isOutage, long nowMs)
    {
        open--;
        outageStartMs = failures < OutageThreshold ? nowMs : outageStartMs;
        failures = isOutage ? Math.Min(failures + 1, OutageThreshold) : 0;
        ProbeAtMs = failures == OutageThreshold ? nowMs + PauseMs(nowMs - outageStartMs) : long.MaxValue;
    }

    /// <summary>Returns the credit to grant now.</summary>
    public int TakeCredit(long nowMs)
    {
        var credit = Math.Max(0, (failures < OutageThreshold ? Size : nowMs >= ProbeAtMs ? 1 : 0) - open);
        open += credit;
        return credit;
    }
}

namespace ActorBroker.Controllers;

/// <summary>
/// Delays resending a large batch to one node. The transfer can take longer than the usual resend interval, and further
/// copies would queue up in front of the heartbeats.
/// </summary>
internal sealed class LargeBatchBackoff
{
    private const int MinBytes = 1 << 20;

    /// <summary>Less than the 40 ticks after which the controller treats a voter as unresponsive.</summary>
    private const int BackoffTicks = 30;

    private long offset = -1;
    private long untilTick;

    /// <summary>Returns whether the batch at this offset is large and may still be in flight.</summary>
    public bool IsInFlight(long from, long tick) => from == offset && tick < untilTick;

    public void OnSent(long from, int bytes, long tick)
    {
        if (bytes > MinBytes)
        {
            (offset, untilTick) = (from, tick + BackoffTicks);
        }
    }
}

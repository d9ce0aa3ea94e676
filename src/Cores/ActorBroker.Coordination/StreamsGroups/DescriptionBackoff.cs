using ActorBroker.Model;

namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Limits how often a group requests its topology description, which an application may never send.</summary>
internal sealed class DescriptionBackoff
{
    private static readonly Backoff Delays = new(30_000, 3_600_000);

    private int requests;
    private long nextMs;

    /// <summary>Returns whether a request is due, and if so, starts the next backoff.</summary>
    public bool TryRequest(long nowMs)
    {
        if (nowMs < nextMs)
        {
            return false;
        }

        nextMs = nowMs + Delays.DelayMs(++requests);
        return true;
    }

    public void Reset() => (nextMs, requests) = (0, 0);
}

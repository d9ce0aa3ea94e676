namespace ActorBroker.Coordination.StreamsGroups;

/// <summary>Limits how often a group requests its topology description, which an application may never send.</summary>
internal sealed class DescriptionBackoff
{
    private const int InitialMs = 30_000;
    private const int MaxMs = 3_600_000;

    private int backoffMs = InitialMs;
    private long nextMs;

    /// <summary>Returns whether a request is due, and if so, starts the next backoff.</summary>
    public bool TryRequest(long nowMs)
    {
        if (nowMs < nextMs)
        {
            return false;
        }

        (nextMs, backoffMs) = (nowMs + backoffMs, Math.Min(2 * backoffMs, MaxMs));
        return true;
    }

    public void Reset() => (nextMs, backoffMs) = (0, InitialMs);
}

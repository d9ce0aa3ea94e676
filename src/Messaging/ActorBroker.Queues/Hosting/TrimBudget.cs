namespace ActorBroker.Queues.Hosting;

/// <summary>Rations the trims of small logs, which free no disk space. This class is thread-safe.</summary>
/// <remarks>A trim writes a checkpoint of all logs, so trimming every queue costs the square of their number.</remarks>
internal sealed class TrimBudget
{
    /// <summary>The size from which an emptied log gets a new segment, and its old one is deleted.</summary>
    public const long MinFreedBytes = 1 << 20;

    /// <summary>Keeps the checkpoints at about 0.2 % of a core.</summary>
    private const int CheckpointEntriesPerMs = 2;

    /// <summary>The queues ask together, once in each sweep.</summary>
    private const int BurstMs = 1000;

    private readonly Lock gate = new();
    private long spentUntilMs = long.MinValue;

    /// <summary>Returns whether a log may be trimmed now. Otherwise, its queue asks again later.</summary>
    /// <param name="queues">The number of durable queues.</param>
    /// <param name="nowMs">The monotonic time.</param>
    public bool TrySpend(long logBytes, int queues, long nowMs)
    {
        if (logBytes >= MinFreedBytes)
        {
            return true;
        }

        lock (gate)
        {
            if (spentUntilMs >= nowMs + BurstMs)
            {
                return false;
            }

            spentUntilMs = Math.Max(spentUntilMs, nowMs) + (queues / CheckpointEntriesPerMs);
            return true;
        }
    }
}

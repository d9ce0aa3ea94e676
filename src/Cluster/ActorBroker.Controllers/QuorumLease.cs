using ActorBroker.Model;

namespace ActorBroker.Controllers;

/// <summary>
/// Tracks whether the active controller has been in contact with a majority since its process was last paused. After a
/// pause it may have been replaced, and must not assure its own broker of the opposite. One writer; any thread may read.
/// </summary>
internal sealed class QuorumLease
{
    /// <summary>The shortest pause after which the other voters may have taken over.</summary>
    private const int MinPauseMs = 1_000;

    /// <summary>Responses in these first ticks after a pause may have been sent before it.</summary>
    private const int DrainTicks = 3;

    private long lastTickAtMs;
    private long resumedAtTick = long.MinValue;
    private long validUntilMs = long.MaxValue;

    public bool IsValid(long nowMs) => nowMs <= Volatile.Read(ref validUntilMs);

    /// <summary>Starts a term, whose election confirms the majority.</summary>
    public void Reset()
    {
        (lastTickAtMs, resumedAtTick) = (0, long.MinValue);
        Volatile.Write(ref validUntilMs, long.MaxValue);
    }

    /// <param name="replyTicks">The tick of each voter's last response.</param>
    public void OnTick(long tick, long nowMs, long tickMs, IReadOnlyDictionary<NodeId, long> replyTicks, int majority)
    {
        if (lastTickAtMs != 0 && nowMs - lastTickAtMs > tickMs + MinPauseMs)
        {
            resumedAtTick = tick;
        }

        lastTickAtMs = nowMs;
        if (replyTicks.Values.Count(replied => replied >= resumedAtTick + DrainTicks) >= majority)
        {
            Volatile.Write(ref validUntilMs, nowMs + tickMs + MinPauseMs);
        }
    }
}

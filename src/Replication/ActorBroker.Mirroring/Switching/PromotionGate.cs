using ActorBroker.Model;

namespace ActorBroker.Mirroring.Switching;

/// <summary>The next step of a promotion.</summary>
internal enum PromotionStep
{
    Wait,
    CopyOffsets,
    Seal,
}

/// <summary>
/// The pure core of a promotion. A mirror reaches a lag of 0 between any two writes, so the source must also stay unchanged: for a
/// quiet period, and then until the group offsets are copied. The topics switch together, which keeps their transactions whole.
/// </summary>
internal sealed class PromotionGate(int quietMs)
{
    private IReadOnlyDictionary<TopicPartition, long>? ends;
    private long unchangedSinceMs;
    private bool hasCopiedOffsets;

    public PromotionStep Observe(IReadOnlyDictionary<TopicPartition, long> sourceEnds, bool isCaughtUp, long nowMs)
    {
        if (ends?.Count != sourceEnds.Count || sourceEnds.Any(end => ends.GetValueOrDefault(end.Key, -1) != end.Value))
        {
            (ends, unchangedSinceMs, hasCopiedOffsets) = (sourceEnds, nowMs, false);
        }

        var step = !isCaughtUp || nowMs - unchangedSinceMs < quietMs ? PromotionStep.Wait
            : hasCopiedOffsets ? PromotionStep.Seal
            : PromotionStep.CopyOffsets;

        // A copy counts only for the next observation, because consumers may commit during any wait.
        hasCopiedOffsets = false;
        return step;
    }

    public void OnOffsetsCopied() => hasCopiedOffsets = true;
}

using ActorBroker.Mirroring.Switching;
using ActorBroker.Model;
using ActorBroker.Model.Options;

namespace ActorBroker.Mirroring.Tests.Switching;

public sealed class PromotionGateTests
{
    private readonly PromotionGate gate = new(quietMs: 500);

    [Fact]
    public void A_growing_source_is_not_switched_even_at_a_lag_of_zero() =>
        Assert.All(Enumerable.Range(0, 10), step => Assert.Equal(PromotionStep.Wait, Observe(end: step / 2, nowMs: step * 400)));

    [Fact]
    public void The_default_quiet_period_outlasts_a_linger_of_one_second()
    {
        var standard = new PromotionGate(new MirroringOptions().PromoteQuietMs);
        var ends = new Dictionary<TopicPartition, long> { [LinkOperator.Orders] = 7 };
        standard.Observe(ends, isCaughtUp: true, nowMs: 0);

        Assert.Equal(PromotionStep.Wait, standard.Observe(ends, isCaughtUp: true, nowMs: 1_200));
    }

    [Theory]
    [InlineData(8, true)]
    [InlineData(7, false)]
    public void The_offsets_are_copied_again_after_any_wait(long end, bool isCaughtUp)
    {
        Observe(7, 0);
        Assert.Equal(PromotionStep.CopyOffsets, Observe(7, 500));
        gate.OnOffsetsCopied();

        Assert.Equal(PromotionStep.Wait, Observe(end, 600, isCaughtUp));
        Assert.Equal(PromotionStep.CopyOffsets, Observe(end, 1100));
        gate.OnOffsetsCopied();
        Assert.Equal(PromotionStep.Seal, Observe(end, 1101));
    }

    private PromotionStep Observe(long end, long nowMs, bool isCaughtUp = true) =>
        gate.Observe(new Dictionary<TopicPartition, long> { [LinkOperator.Orders] = end }, isCaughtUp, nowMs);
}

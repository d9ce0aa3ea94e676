namespace ActorBroker.Model.Tests;

public sealed class ClusterClockTests
{
    private const long StartMs = 1_800_000_000_000;
    private const long DayMs = 86_400_000;

    private readonly SkewedTime local = new();
    private readonly ClusterClock clock;
    private readonly Clocks clocks;

    public ClusterClockTests() => clocks = new Clocks(local, clock = new ClusterClock(local, maxOffsetMs: 5_000));

    [Fact]
    public void Nothing_expires_before_the_cluster_has_confirmed_the_clock()
    {
        Assert.Equal((ClockCondition.Unconfirmed, 0), (clock.Condition, clocks.ExpiryNowMs));

        Assert.False(clock.Synchronize(StartMs - 4_000, roundTripMs: 0));

        Assert.Equal((ClockCondition.Confirmed, StartMs), (clock.Condition, clocks.ExpiryNowMs));
    }

    [Theory]
    [InlineData(8 * DayMs)]
    [InlineData(-8 * DayMs)]
    public void A_jump_between_two_heartbeats_is_never_returned(long jumpMs)
    {
        clock.Synchronize(StartMs, roundTripMs: 0);

        (local.ElapsedMs, local.SkewMs) = (300, jumpMs);

        Assert.Equal((ClockCondition.Wrong, jumpMs, 0), (clock.Condition, clock.OffsetMs, clocks.ExpiryNowMs));
        Assert.Equal(StartMs + 300, clock.GetUtcNow().ToUnixTimeMilliseconds());
    }

    [Fact]
    public void A_jump_of_the_whole_cluster_is_accepted()
    {
        clock.Synchronize(StartMs, roundTripMs: 0);
        local.SkewMs = DayMs;

        Assert.False(clock.Synchronize(StartMs + DayMs, roundTripMs: 0));

        Assert.Equal(StartMs + DayMs, clocks.ExpiryNowMs);
    }

    [Fact]
    public void A_clock_that_was_wrong_from_the_start_is_reported_once()
    {
        local.SkewMs = DayMs;

        Assert.True(clock.Synchronize(StartMs, roundTripMs: 0));
        Assert.False(clock.Synchronize(StartMs, roundTripMs: 0));
    }

    [Fact]
    public void A_slow_response_confirms_nothing()
    {
        clock.Synchronize(StartMs, roundTripMs: 6_000);

        Assert.Equal(ClockCondition.Unconfirmed, clock.Condition);
    }

    private sealed class SkewedTime : TimeProvider
    {
        public long ElapsedMs { get; set; }

        public long SkewMs { get; set; }

        public override long TimestampFrequency => 1_000;

        public override long GetTimestamp() => ElapsedMs;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.FromUnixTimeMilliseconds(StartMs + ElapsedMs + SkewMs);
    }
}

using ActorBroker.Mirroring.Fetching;

namespace ActorBroker.Mirroring.Tests;

public sealed class MirrorLagTests
{
    private readonly MirrorLag lag = new(startMs: 0, freshForMs: 1_000);

    [Fact]
    public void An_idle_mirror_lags_once_the_source_stops_responding()
    {
        lag.OnSourceEnd(10, 10, nowMs: 100);
        lag.OnSourceEnd(10, 10, nowMs: 5_000);

        Assert.Equal(0, lag.LagMs(10, nowMs: 6_000));
        Assert.Equal(60_000, lag.LagMs(10, nowMs: 65_000));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(1_000)]
    public void A_mirror_that_never_reaches_the_end_lags_by_its_distance(int seconds)
    {
        for (var second = 0; second <= 10_000; second++)
        {
            lag.OnSourceEnd(second, second - seconds, second * 1_000);
        }

        Assert.InRange(lag.LagMs(10_000 - seconds, 10_000_000), seconds * 1_000, seconds * 1_050);
    }

    [Fact]
    public void The_first_backlog_is_as_old_as_the_last_copied_record()
    {
        lag.OnSourceEnd(1_000, 0, nowMs: 100);
        lag.OnCopied(ageMs: 86_400_000, nowMs: 200);

        Assert.Equal(86_400_000, lag.LagMs(10, nowMs: 200));
        Assert.Equal(0, lag.LagMs(1_000, nowMs: 300));
    }
}

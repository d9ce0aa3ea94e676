using ActorBroker.Model;
using ActorBroker.Server.Quotas;

namespace ActorBroker.Server.Tests.Quotas;

public sealed class WindowedRateTests
{
    /// <summary>At 1,000 a second over 11 windows of a second: what came when, in milliseconds, and the throttle time at the last of them.</summary>
    [Theory]
    [InlineData("0:10000", 0)]
    [InlineData("0:10001", 1)]
    [InlineData("0:20000", 10_000)]
    [InlineData("0:10000 500:10000", 9_500)]
    [InlineData("0:10000 5000:10000", 10_000)]
    [InlineData("0:20000 10999:0", 9_001)]
    [InlineData("0:20000 11000:0", 0)]
    [InlineData("0:10000 900:10000 11500:0", 8_500)] // the window overlaps the beginning of the time
    [InlineData("0:10000 900:10000 11900:0", 0)]
    [InlineData("0:20000 0:-20000", 0)]
    public void The_throttle_time_is_what_the_rate_is_above_the_limit(string came, long throttleMs)
    {
        var (rate, windows, now) = (new WindowedRate(), new QuotaWindows(11, 1_000), MonotonicTime.Zero);
        foreach (var part in came.Split(' ').Select(part => part.Split(':')))
        {
            now = MonotonicTime.Zero + long.Parse(part[0]);
            rate.Add(double.Parse(part[1]), now, windows);
        }

        Assert.Equal(throttleMs, rate.ThrottleMs(1_000, now, windows));
    }

    [Fact]
    public void A_steady_client_at_its_limit_is_never_throttled()
    {
        var (rate, windows) = (new WindowedRate(), new QuotaWindows(11, 1_000));

        for (var ms = 0; ms < 60_000; ms += 100)
        {
            rate.Add(100, MonotonicTime.Zero + ms, windows);
            Assert.Equal(0, rate.ThrottleMs(1_020, MonotonicTime.Zero + ms, windows));
        }
    }

    [Fact]
    public void A_client_that_obeys_gets_its_limit_in_the_long_run()
    {
        var (rate, windows, sent) = (new WindowedRate(), new QuotaWindows(11, 1_000), 0L);
        var now = MonotonicTime.Zero + 1;
        while (now - MonotonicTime.Zero < 1_000_000)
        {
            rate.Add(5_000, now, windows);
            sent += 5_000;
            now += 1 + rate.ThrottleMs(1_000, now, windows);
        }

        Assert.InRange(sent, 900_000, 1_100_000);
    }
}

using ActorBroker.Replicas.Pacing;

namespace ActorBroker.Replicas.Tests.Pacing;

public sealed class PacingCoreTests
{
    private const double MinRate = 8e6;
    private const double DiskRate = 1e9;

    private readonly PacingCore core = new(100, MinRate);
    private readonly Random random = new(1);

    [Theory]
    [InlineData(40e6, 50)]
    [InlineData(200e6, 50)]
    [InlineData(200e6, 1_000)]
    [InlineData(600e6, 1_000)]
    public void Finds_the_spare_capacity_and_keeps_the_p99(double spareRate, int requests)
    {
        double Latency(double rate) => (1 + (3 * random.NextDouble())) * (random.NextDouble() < (rate / spareRate) - 1 ? 60 : 1);
        var quietMs = Run(20, 0, Latency, requests).Latencies.Max();

        var paced = Run(300, DiskRate, Latency, requests);

        Assert.InRange(paced.Latencies.Count(ms => ms > 3 * quietMs), 0, paced.Latencies.Count * 0.011);
        Assert.InRange(paced.Rate, spareRate / 2, spareRate);
    }

    [Fact]
    public void Reaches_full_speed_when_producers_are_unaffected()
    {
        Run(5, DiskRate, _ => 2);

        Assert.Equal(DiskRate, Run(60, DiskRate, _ => 2).Rate);
        Assert.InRange(core.Rate, DiskRate, 3 * DiskRate);
    }

    [Fact]
    public void Has_no_limit_without_producers()
    {
        Assert.Equal(double.PositiveInfinity, core.Rate);
        Run(2, DiskRate, _ => 500);
        Assert.Equal(MinRate, core.Rate);

        Run(2, DiskRate, _ => 0, requests: 0);

        Assert.Equal(double.PositiveInfinity, core.Rate);
    }

    [Fact]
    public void Requests_before_a_long_silence_do_not_limit_the_rate()
    {
        var requests = new LatencyCounts();
        requests.Add(1);

        core.Step(60_000, requests, 0);

        Assert.Equal(double.PositiveInfinity, core.Rate);
    }

    [Fact]
    public void A_failover_stall_does_not_raise_the_target()
    {
        Run(20, 0, _ => 4);
        Run(3, 0, _ => 9_000);

        Assert.Equal(8, core.TargetMs);
    }

    [Fact]
    public void Recovers_when_the_latency_has_another_cause()
    {
        Run(20, 0, _ => 2);
        Run(40, DiskRate, _ => 50);

        Assert.Equal(DiskRate, Run(5, DiskRate, _ => 50).Rate);
    }

    [Fact]
    public void A_node_that_was_never_quiet_learns_its_target_while_it_copies()
    {
        Run(5, DiskRate, _ => 2);

        Assert.Equal(4, core.TargetMs);
    }

    [Fact]
    public void A_slowdown_outlasts_a_short_gap_between_copies_but_not_a_long_one()
    {
        Run(20, 0, _ => 2);
        Run(1, DiskRate, _ => 50);

        Run(3, 0, _ => 2);
        Assert.Equal(MinRate, core.Rate);

        Run(10, 0, _ => 2);
        Assert.Equal(4 * MinRate, core.Rate);
    }

    private (double Rate, List<double> Latencies) Run(int seconds, double demand, Func<double, double> latencyAt, int requests = 100)
    {
        var (bytes, latencies) = (0L, new List<double>());
        for (var ms = 0L; ms < seconds * 1000; ms += PacingCore.IntervalMs)
        {
            var (rate, interval) = (Math.Min(demand, core.Rate), new LatencyCounts());
            for (var i = 0; i < requests; i++)
            {
                latencies.Add(latencyAt(rate));
                interval.Add(latencies[^1]);
            }

            var copied = (long)(rate * PacingCore.IntervalMs / 1000);
            core.Step(PacingCore.IntervalMs, interval, copied);
            bytes += copied;
        }

        return ((double)bytes / seconds, latencies);
    }
}

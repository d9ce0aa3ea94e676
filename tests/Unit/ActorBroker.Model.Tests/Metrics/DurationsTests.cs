using System.Diagnostics;
using ActorBroker.Model.Metrics;

namespace ActorBroker.Model.Tests.Metrics;

public sealed class DurationsTests
{
    [Fact]
    public void Quantiles_are_right_to_an_eighth()
    {
        var durations = new Durations();
        for (var ms = 1; ms <= 1_000; ms++)
        {
            durations.AddMs(ms);
        }

        var recent = durations.Recent();

        Assert.Equal(1_000, durations.Count);
        Assert.Equal(500_500, durations.TotalMs, tolerance: 1_000);
        Assert.InRange(recent.QuantileMs(0.5), 500 * 0.875, 500 * 1.125);
        Assert.InRange(recent.QuantileMs(0.99), 990 * 0.875, 990 * 1.125);
    }

    [Fact]
    public void Without_times_there_is_no_quantile() => Assert.Equal(0, new Durations().Recent().QuantileMs(0.99));

    [Fact]
    public void A_clock_that_goes_back_has_not_gone_on()
    {
        var durations = new Durations();

        durations.Add(Stopwatch.Frequency, 0);

        Assert.Equal((1, 0.0), (durations.Count, durations.TotalMs));
    }

    [Fact]
    public void Buckets_follow_each_other_without_gaps()
    {
        for (var bucket = 0; bucket < 131; bucket++)
        {
            Assert.Equal(bucket, Durations.BucketOf(Durations.BeginOf(bucket)));
            Assert.Equal(bucket, Durations.BucketOf(Durations.BeginOf(bucket + 1) - 1));
        }

        Assert.Equal(131, Durations.BucketOf(long.MaxValue));
    }

    [Fact]
    public async Task Nothing_is_lost_when_many_threads_count()
    {
        var tallies = new TallySet(3);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() =>
        {
            for (var i = 0; i < 10_000; i++)
            {
                tallies.Add(1, 2);
            }
        })));

        Assert.Equal((0, 160_000, 0), (tallies[0], tallies[1], tallies[2]));
    }
}

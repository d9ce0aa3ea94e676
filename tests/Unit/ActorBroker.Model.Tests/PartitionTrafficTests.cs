using ActorBroker.Model.Metrics;

namespace ActorBroker.Model.Tests;

public sealed class PartitionTrafficTests
{
    [Fact]
    public void A_rate_follows_steady_traffic_and_falls_to_zero_when_idle()
    {
        var rate = new RecentRate(0);
        for (var nowMs = 0; nowMs < 150_000; nowMs += 1_000)
        {
            rate.Add(500, nowMs);
        }

        Assert.Equal(500, rate.PerSecond(150_000));
        Assert.Equal(0, rate.PerSecond(270_000));
    }

    [Fact]
    public void The_busiest_partitions_are_listed_within_a_protocol_string()
    {
        var text = PartitionTraffic.Format(Enumerable.Range(0, 10_000).Select(static index => new PartitionTraffic("t", index, index, 7)));

        Assert.InRange(text.Length, 32_000, short.MaxValue);
        Assert.Equal(new PartitionTraffic("t", 9_999, 9_999, 7), PartitionTraffic.Parse(text).First());
    }
}

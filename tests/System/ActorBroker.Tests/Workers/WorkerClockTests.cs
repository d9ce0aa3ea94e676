using ActorBroker.Model;

namespace ActorBroker.Tests.Workers;

public sealed class WorkerClockTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_worker_with_a_wrong_clock_gets_the_time_from_a_broker()
    {
        await using var cluster = new WorkerCluster();
        var clock = new ClusterClock(new NextWeek(), maxOffsetMs: 5000);
        await cluster.StartAsync(1);
        await cluster.StartAsync(2, clock);

        await Eventually.Holds(clock.IsChecked);

        Assert.Equal(DateTimeOffset.UtcNow, clock.GetUtcNow(), TimeSpan.FromHours(1));
    }

    private sealed class NextWeek : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(7);
    }
}

namespace ActorBroker.Model.Tests;

public sealed class BackoffTests
{
    [Theory]
    [InlineData(100, 1000, 1, 100)]
    [InlineData(100, 1000, 4, 800)]
    [InlineData(100, 1000, 5, 1000)]
    [InlineData(100, 1000, int.MaxValue, 1000)]
    [InlineData(100, 50, 1, 50)]
    [InlineData(0, 1000, int.MaxValue, 0)]
    public void The_delay_doubles_up_to_the_limit(long initialMs, long maxMs, int failures, long expectedMs) =>
        Assert.Equal(expectedMs, new Backoff(initialMs, maxMs).DelayMs(failures));

    [Fact]
    public void Jitter_spreads_the_delay_by_a_fifth_in_both_directions()
    {
        var random = new Random(1);
        var delays = Enumerable.Range(0, 1000).Select(_ => new Backoff(1000, 1000).Delay(1, random).TotalMilliseconds).ToList();

        Assert.InRange(delays.Min(), 800, 810);
        Assert.InRange(delays.Max(), 1190, 1200);
    }
}

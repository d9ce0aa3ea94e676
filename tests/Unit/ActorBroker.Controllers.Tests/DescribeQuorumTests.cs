namespace ActorBroker.Controllers.Tests;

public sealed class DescribeQuorumTests
{
    [Fact]
    public async Task Voters_that_respond_before_the_first_tick_count_as_responsive()
    {
        await using var quorum = GatedQuorum.Start(change: static setup => setup with { Tick = TimeSpan.FromHours(1) });
        await quorum.WhenServing();

        await Eventually.Holds(async () => (await quorum.Describe()).Voters.All(static voter => voter.LastFetchTimestampMs > 0));
    }
}

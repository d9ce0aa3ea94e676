using ActorBroker.Balancing;
using ActorBroker.Client;
using ActorBroker.Metadata.Balancing;

namespace ActorBroker.Tests.Cli.Balancing;

public sealed class MoveSchedulingTests
{
    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public void A_copy_waits_until_another_move_has_freed_its_space(bool isComplete, int started)
    {
        var (inbound, outbound) = (Move(0, 1, 2), Move(1, 2, 3));
        var queue = new MoveQueue(new BalancePlan([inbound, outbound], [], [Broker(1, 30), Broker(2, 80), Broker(3, 0)]), 4);

        Assert.Equal([outbound], queue.Take());
        queue.Release(outbound, isComplete);

        Assert.Equal(started, queue.Take().Count);
    }

    [Fact]
    public void A_busy_broker_does_not_hold_up_copies_to_others()
    {
        BalanceMove[] moves = [Move(0, 1, 2), Move(1, 1, 2), Move(2, 1, 3)];
        var queue = new MoveQueue(new BalancePlan(moves, [], [Broker(1, 90), Broker(2, 0), Broker(3, 0)]), 1);

        Assert.Equal([moves[0], moves[2]], queue.Take());
    }

    [Fact]
    public void The_time_left_follows_the_recent_rate()
    {
        var estimator = new TimeLeftEstimator();
        double? Add(int second, long done) => estimator.Add(TimeSpan.FromSeconds(second), done, 1000)?.TotalSeconds;

        Assert.Equal([null, 20, 480, null], new[] { Add(0, 0), Add(20, 500), Add(40, 520), Add(60, 520) });
    }

    [Fact]
    public void A_voter_stays_while_the_quorum_needs_it_for_a_majority()
    {
        static QuorumReplica Voter(int id, long lastSeen) => new(id, Guid.NewGuid(), 0, lastSeen, lastSeen);
        var quorum = new QuorumDescription(1, 1, 0, [Voter(1, 60_000), Voter(2, 60_000), Voter(3, 0)], []);

        Assert.Contains("controller(s) 3", VoterRemoval.Refusal(quorum, [2]));
        Assert.Null(VoterRemoval.Refusal(quorum, [3]));
    }

    private static BalanceMove Move(int partition, int from, int to) => new(new("orders", partition), [from], [to], to, 30, default);

    private static BrokerBalance Broker(int id, long bytes) =>
        new(new BrokerLoad(id) { CapacityBytes = 100 }, new(0, 0, bytes, 0), default);
}

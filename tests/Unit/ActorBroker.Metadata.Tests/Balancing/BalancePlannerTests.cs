using ActorBroker.Metadata.Balancing;
using static ActorBroker.Metadata.Tests.Balancing.SampleLoads;

namespace ActorBroker.Metadata.Tests.Balancing;

public sealed class BalancePlannerTests
{
    [Theory]
    [InlineData(4, 2, 2)]
    [InlineData(5, 3, 3)]
    [InlineData(6, 3, 3)]
    [InlineData(12, 3, 3)]
    [InlineData(20, 4, 3)]
    public void Many_small_topics_favour_no_broker(int brokers, int partitions, int factor)
    {
        var placed = Enumerable.Range(0, 600)
            .SelectMany(topic => BalancePlanner.Place(Brokers(brokers), partitions, factor, topic * partitions)).ToList();

        Assert.All(placed.SelectMany(static ids => ids).CountBy(static id => id), one => AssertNearMean(one.Value, factor));
        Assert.All(placed.CountBy(static ids => ids[0]), one => AssertNearMean(one.Value, 1));

        void AssertNearMean(double count, int perPartition) => Assert.InRange(count * brokers / placed.Count / perPartition, 0.95, 1.05);
    }

    [Fact]
    public void A_new_broker_gets_its_share_and_nothing_else_moves()
    {
        var plan = BalancePlanner.SpreadOver(Brokers(4), Placed("t", 3, 30, 2, static () => 100));

        Assert.Equal([15, 15, 15, 15], plan.Brokers.Select(static row => row.After.Replicas));
        Assert.Equal(15 * 100, plan.Bytes);
    }

    [Fact]
    public void A_broker_that_is_not_chosen_loses_all_replicas()
    {
        var plan = BalancePlanner.SpreadOver(Brokers(4)[1..], Placed("t", 2, 12, 2, static () => 100));

        Assert.Equal([0, 8, 8, 8], plan.Brokers.Select(static row => row.After.Replicas));
    }

    [Theory]
    [InlineData(3, "End the maintenance of broker(s) 3, add a broker, or")]
    [InlineData(4, "Start broker(s) 4, add a broker, or")]
    [InlineData(5, "Uncordon a log directory of broker(s) 5, add a broker, or")]
    [InlineData(6, ". Add a broker, or")]
    public void The_advice_for_a_higher_factor_names_the_brokers_that_could_accept_the_replica(int spare, string advice)
    {
        var replicas = Enumerable.Range(1, 6).Where(id => id != spare).ToArray();
        var cluster = new ClusterLoad([.. Brokers(4), new(5) { IsCordoned = true }, new(6)], Topic("t", 5, replicas))
            .With(BrokerAvailability.Maintenance, 2, 3).With(BrokerAvailability.Offline, 4).With(BrokerAvailability.Draining, 6);

        var plan = BalancePlanner.ChangeReplicationFactor(cluster, "t", 6);

        Assert.Contains(advice, Assert.Single(plan.Refusals).Message);
    }

    [Fact]
    public void Replicas_that_share_a_rack_are_separated()
    {
        var move = Assert.Single(BalancePlanner.Rebalance(new([new(1, "a"), new(2, "a"), new(3, "b")], Topic("t", 5, [1, 2]))).Moves);

        Assert.Equal((3, MoveReason.Rack), (move.Added.Single(), move.Reason));
    }

    [Fact]
    public void Brokers_of_a_large_rack_are_even_although_a_small_rack_holds_more()
    {
        var topics = Enumerable.Range(0, 12).SelectMany(static i => Topic($"t{i}", Gigabyte, [1, 2]));

        var plan = BalancePlanner.Rebalance(new([new(1, "a"), new(2, "b"), new(3, "b"), new(4, "b")], [.. topics]));

        Assert.Equal([12, 4, 4, 4], plan.Brokers.Select(static row => row.After.Replicas));
    }

    [Fact]
    public void Disks_fill_in_proportion_to_their_capacity()
    {
        BrokerLoad[] brokers = [new(1) { CapacityBytes = 100 * Gigabyte }, new(2) { CapacityBytes = 300 * Gigabyte }];

        var plan = BalancePlanner.Rebalance(new(brokers, Placed("t", 2, 16, 1, static () => Gigabyte)));

        Assert.Equal([4, 12], plan.Brokers.Select(static row => row.After.Replicas));
    }

    [Fact]
    public void A_disk_that_other_files_fill_is_relieved()
    {
        BrokerLoad[] brokers = [new(1) { CapacityBytes = 100 * Gigabyte, OtherBytes = 88 * Gigabyte }, new(2)];

        var plan = BalancePlanner.Rebalance(new(brokers, Placed("t", 2, 8, 1, static () => Gigabyte)));

        Assert.Equal([MoveReason.FullDisk, MoveReason.FullDisk], plan.Moves.Select(static move => move.Reason));
    }

    [Fact]
    public void Topics_are_spread_although_the_disks_are_even()
    {
        var plan = BalancePlanner.Rebalance(new(Brokers(2), [.. Topic("a", Gigabyte, [1], [1]), .. Topic("b", Gigabyte, [2], [2])]));

        Assert.Equal(["a TopicSpread", "b TopicSpread"], plan.Moves.Select(static move => $"{move.Partition.Topic} {move.Reason}"));
    }

    [Fact]
    public void Tiny_partitions_do_not_compensate_for_a_huge_one()
    {
        var cluster = new ClusterLoad(Brokers(2), [.. Topic("huge", Gigabyte, [1]), .. Placed("tiny", 2, 10, 1, static () => 1_000)]);

        Assert.Empty(BalancePlanner.Rebalance(cluster).Moves);
    }

    [Fact]
    public void Busy_leaders_are_separated_without_copying()
    {
        var partitions = Topic("t", Gigabyte, [1, 2], [1, 2], [2, 1], [2, 1])
            .Select(static one => one with { BytesPerSecond = one.Leader == 1 ? 9_000_000 : 0 });

        var plan = BalancePlanner.Rebalance(new(Brokers(2), [.. partitions]));

        Assert.All(plan.Brokers, static row => Assert.Equal((2, 9_000_000), (row.After.Leaders, row.After.BytesPerSecond)));
        Assert.All(plan.Moves, static move => Assert.Equal((0, MoveReason.Traffic), (move.Bytes, move.Reason)));
    }

    [Fact]
    public void Leadership_passes_through_an_intermediate_broker()
    {
        var plan = BalancePlanner.RebalanceLeaders(new(Brokers(3), Topic("t", 0, [1, 2], [1, 2], [2, 3])));

        Assert.All(plan.Brokers, static row => Assert.Equal(1, row.After.Leaders));
    }

    [Fact]
    public void Maintenance_moves_leaders_and_reports_partitions_without_a_successor()
    {
        var cluster = new ClusterLoad(Brokers(2), Topic("t", Gigabyte, [1, 2], [1], [2, 1])).With(BrokerAvailability.Maintenance, 1);

        var plan = BalancePlanner.VacateLeaders(cluster);

        Assert.Equal((2, 0), (Assert.Single(plan.Moves).Leader, plan.Bytes));
        Assert.StartsWith("t-1 has no other in-sync replica", Assert.Single(plan.Refusals).Message);
    }

    [Fact]
    public void A_refused_drain_names_the_obstacle()
    {
        Assert.Equal(BalanceObstacle.TooFewBrokers, Obstacle(new(3, "a") { IsCordoned = true }));
        Assert.Equal(BalanceObstacle.NoCapacity, Obstacle(new(3, "a") { CapacityBytes = Gigabyte }));
        Assert.Equal(BalanceObstacle.TooFewRacks, Obstacle(new(3, "b")));
        Assert.Null(Obstacle(new(3, "b"), new() { AllowFewerRacks = true }));

        static BalanceObstacle? Obstacle(BrokerLoad spare, PlannerOptions? options = null) => BalancePlanner
            .Drain(new([new(1, "a", BrokerAvailability.Draining), new(2, "b"), spare], Topic("t", Gigabyte, [1, 2])), options)
            .Refusals.SingleOrDefault()?.Obstacle;
    }

    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 2)]
    [InlineData(3, 1)]
    public void Changing_the_replication_factor_keeps_leaders_and_evenness(int from, int to)
    {
        var plan = BalancePlanner.ChangeReplicationFactor(new(Brokers(5), Placed("t", 5, 20, from, static () => Gigabyte)), "t", to);

        Assert.All(plan.Moves, move => Assert.Equal((move.From[0], to), (move.Leader, move.To.Length)));
        Assert.All(plan.Brokers, row => Assert.InRange(row.After.Replicas, (4 * to) - 1, (4 * to) + 1));
        Assert.Equal(Math.Max(0, to - from) * 20 * Gigabyte, plan.Bytes);
    }

    [Fact]
    public void Lowering_the_replication_factor_removes_a_lagging_replica_first()
    {
        var cluster = new ClusterLoad(Brokers(3), [Topic("t", 0, [1, 2, 3])[0] with { OutOfSync = [3] }]);

        Assert.Equal([3], Assert.Single(BalancePlanner.ChangeReplicationFactor(cluster, "t", 2).Moves).Removed);
    }
}

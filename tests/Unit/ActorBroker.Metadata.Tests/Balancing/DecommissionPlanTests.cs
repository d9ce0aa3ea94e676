using ActorBroker.Metadata.Balancing;
using static ActorBroker.Metadata.Tests.Balancing.SampleLoads;

namespace ActorBroker.Metadata.Tests.Balancing;

public sealed class DecommissionPlanTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(Gigabyte)]
    public void A_broker_that_shares_every_partition_with_the_leaving_one_gets_other_replicas(long bytes)
    {
        var partitions = Topic("t", bytes, [.. Enumerable.Range(0, 12).Select(static index => index % 2 == 0 ? new[] { 1, 2 } : [3, 4])]);

        var plan = Decommission(new(Brokers(4), partitions), 4);

        Assert.Equal([8, 8, 8, 0], plan.Brokers.Select(static row => row.After.Replicas));
        Assert.Equal(8, plan.Moves.Sum(static move => move.Added.Count()));
    }

    [Fact]
    public void Mixed_replication_factors_and_sizes_end_even() => Assert.All(Enumerable.Range(0, 300), static seed =>
    {
        var random = new Random(seed);
        var (brokers, unit) = (random.Next(4, 9), random.Next(2) * Gigabyte);
        var partitions = Enumerable.Range(0, random.Next(2, 6)).SelectMany(topic => Placed(
            $"t{topic}", brokers, random.Next(6, 20), random.Next(1, 4), () => unit + random.NextInt64(unit / 3), random.Next(50)));

        var counts = Decommission(new(Brokers(brokers), [.. partitions]), brokers)
            .Brokers.SkipLast(1).Select(static row => row.After.Replicas);

        Assert.InRange(counts.Max() - counts.Min(), 0, 1);
    });

    [Fact]
    public void Racks_leave_the_counts_as_even_as_any_placement_could() => Assert.All(Enumerable.Range(0, 300), static seed =>
    {
        var random = new Random(seed);
        var brokers = Array.ConvertAll(
            Brokers(random.Next(5, 9)), broker => broker with { Rack = $"{(broker.Id < 4 ? broker.Id % 3 : random.Next(3))}" });
        var partitions = Enumerable.Range(0, 3).SelectMany(topic => Topic(
            $"t{topic}", 0, [.. Enumerable.Range(0, random.Next(1, 12)).Select(
            _ => brokers.OrderBy(_ => random.Next()).DistinctBy(static one => one.Rack)
                .Take(topic + 1).Select(static one => one.Id).ToArray())]));
        var cluster = new ClusterLoad(brokers, [.. partitions]);

        var plan = Decommission(cluster, brokers.Length);

        // A rack holds at most one replica of each partition. Within that limit, the emptiest broker gets each next replica.
        var best = new int[brokers.Length - 1];
        for (var left = cluster.Partitions.Sum(static one => one.Replicas.Length); left > 0; left--)
        {
            best[Enumerable.Range(0, best.Length).Where(Fits).MinBy(index => best[index])]++;
        }

        Assert.Equal(best.Order(), plan.Brokers.SkipLast(1).Select(static row => row.After.Replicas).Order());
        Assert.All(plan.Moves, move => Assert.Distinct(move.To.Select(id => brokers[id - 1].Rack)));

        bool Fits(int added)
        {
            var racks = best.Index().GroupBy(one => brokers[one.Index].Rack)
                .Select(rack => rack.Sum(one => one.Item + (one.Index == added ? 1 : 0))).OrderDescending().ToList();
            return Enumerable.Range(1, 3)
                .All(count => racks.Take(count).Sum() <= cluster.Partitions.Sum(one => Math.Min(count, one.Replicas.Length)));
        }
    });

    [Fact]
    public void Disks_of_different_sizes_keep_their_proportion()
    {
        BrokerLoad[] brokers = [new(1) { CapacityBytes = 100 * Gigabyte }, new(2) { CapacityBytes = 300 * Gigabyte }, new(3)];
        var partitions = Topic("t", Gigabyte, [.. Enumerable.Repeat<int[]>([3], 16)]);

        Assert.Equal([4, 12, 0], Decommission(new(brokers, partitions), 3).Brokers.Select(static row => row.After.Replicas));
    }

    private static BalancePlan Decommission(ClusterLoad cluster, int id) =>
        BalancePlanner.Decommission(cluster.With(BrokerAvailability.Draining, id), [id]);
}

using ActorBroker.Model;
using ActorBroker.WebConsole.Reassignments;

namespace ActorBroker.WebConsole.Tests;

public sealed class ReplicaSpreadTests
{
    [Fact]
    public void What_is_even_stays()
    {
        PlacedPartition[] partitions = [Partition(0, 1, 2), Partition(1, 2, 3), Partition(2, 3, 1)];

        Assert.Equal(partitions.Select(static one => one.Replicas), Place(partitions, (1, null), (2, null), (3, null)));
    }

    [Fact]
    public void A_new_broker_gets_its_share_and_nothing_else_moves()
    {
        PlacedPartition[] partitions = [.. Enumerable.Range(0, 30).Select(static i => Partition(i, (i % 3) + 1, ((i + 1) % 3) + 1))];

        var placed = Place(partitions, (1, null), (2, null), (3, null), (4, null));

        Assert.Equal([15, 15, 15, 15], Enumerable.Range(1, 4).Select(id => placed.Count(one => one.Contains(id))));
        Assert.Equal(15, partitions.Zip(placed).Sum(static one => one.Second.Except(one.First.Replicas).Count()));
        Assert.All(Enumerable.Range(1, 4), id => Assert.InRange(placed.Count(one => one[0] == id), 6, 9));
    }

    [Fact]
    public void A_broker_that_is_not_wanted_loses_everything()
    {
        PlacedPartition[] partitions = [.. Enumerable.Range(0, 12).Select(static i => Partition(i, 1, 2))];

        var placed = Place(partitions, (2, null), (3, null), (4, null));

        Assert.All(placed, static one => Assert.Equal(2, one.Distinct().Count()));
        Assert.Equal([0, 8, 8, 8], Enumerable.Range(1, 4).Select(id => placed.Count(one => one.Contains(id))));
    }

    [Fact]
    public void Replicas_go_to_different_racks()
    {
        PlacedPartition[] partitions = [.. Enumerable.Range(0, 20).Select(static i => Partition(i, 1, 2))];

        Assert.All(Place(partitions, (1, "a"), (2, "b"), (3, "a"), (4, "b")), static one => Assert.NotEqual(one[0] % 2, one[1] % 2));
    }

    [Fact]
    public void Too_few_brokers_are_refused() => Assert.Throws<ArgumentException>(() => Place([Partition(0, 1, 2)], (1, null)));

    private static PlacedPartition Partition(int number, params int[] replicas) => new(new TopicPartition("orders", number), replicas, 100);

    private static IReadOnlyList<IReadOnlyList<int>> Place(PlacedPartition[] partitions, params (int, string?)[] brokers) => new ReplicaSpread(brokers).Place(partitions);
}

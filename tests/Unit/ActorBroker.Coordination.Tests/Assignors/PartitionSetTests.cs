using ActorBroker.Coordination.Assignors;
using ActorBroker.Model;

namespace ActorBroker.Coordination.Tests.Assignors;

public sealed class PartitionSetTests
{
    private static readonly TopicId First = TopicId.NewRandom();
    private static readonly TopicId Second = TopicId.NewRandom();

    [Fact]
    public void Sets_of_the_same_partitions_are_equal_in_whatever_order_they_came()
    {
        var one = Set((First, 2), (Second, 0), (First, 1));
        var other = Set((Second, 0), (First, 1), (First, 2), (First, 2));

        Assert.Equal(one, other);
        Assert.Equal(one.GetHashCode(), other.GetHashCode());
        Assert.Equal([1, 2], other[First]);
        Assert.Equal(3, other.Count);
    }

    [Fact]
    public void Sets_with_another_partition_or_topic_differ()
    {
        Assert.NotEqual(Set((First, 1)), Set((First, 2)));
        Assert.NotEqual(Set((First, 1)), Set((Second, 1)));
        Assert.NotEqual(Set((First, 1)), PartitionSet.Empty);
    }

    [Fact]
    public void What_is_taken_from_a_set_leaves_no_empty_topic()
    {
        var rest = Set((First, 1), (Second, 0)).Except(Set((First, 1)));

        Assert.Equal([Second], rest.Topics);
        Assert.Empty(rest[First]);
        Assert.Same(PartitionSet.Empty, rest.Except(rest));
    }

    [Fact]
    public void Sets_are_joined_and_compared()
    {
        var (left, right) = (Set((First, 1), (First, 2)), Set((First, 2), (Second, 5)));

        Assert.Equal(Set((First, 1), (First, 2), (Second, 5)), left.Union(right));
        Assert.Equal(Set((First, 2)), left.Intersect(right));
        Assert.True(left.Overlaps(right));
        Assert.False(left.IsSubsetOf(right));
        Assert.True(left.Intersect(right).IsSubsetOf(right));
    }

    private static PartitionSet Set(params (TopicId Topic, int Partition)[] partitions) =>
        PartitionSet.Of(partitions.Select(static partition => new TopicIdPartition(partition.Topic, partition.Partition)));
}

using System.Text;
using ActorBroker.Model;
using ActorBroker.Records;

namespace ActorBroker.Client.Tests;

/// <summary>What a consumer reads while partitions come and go.</summary>
public sealed class PartitionStatesTests
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly ConsumerOptions Options = new() { BootstrapServers = "nowhere:1" };
    private readonly PartitionStates states = new();

    [Fact]
    public void A_partition_that_comes_is_read_when_its_user_knows_it()
    {
        states.Add([(Partition, null)], isHeld: true);
        Assert.Empty(states.Unresolved());

        states.Seek(Partition, 5, null);
        Assert.Empty(Fetchable());

        states.Release([Partition]);
        Assert.Equal(5, Assert.Single(Fetchable()).Offset);
    }

    [Fact]
    public void Nothing_of_a_partition_that_goes_is_handed_out()
    {
        states.Add([(Partition, 0)]);
        states.EndFetch(Assert.Single(Fetchable()), new FetchedRecords(Partition, Batch("a", "b"), 0, null, Options));
        Assert.True(states.TryConsume(out _, out _));

        states.Hold([Partition]);

        Assert.False(states.TryConsume(out _, out _));
        Assert.Equal(1, Assert.Single(states.Uncommitted()).Value.Offset);
    }

    private List<FetchTarget> Fetchable() => states.BeginFetch(static _ => true, 0);

    private static byte[] Batch(params string[] values)
    {
        using var builder = new RecordBatchBuilder(new BatchProperties());
        Array.ForEach(values, value => builder.Append(1000, default, Encoding.UTF8.GetBytes(value)));
        return builder.BuildArray();
    }
}

using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Streams;

/// <summary>A new leader knows what the one before knew of producers.</summary>
public sealed class ProducerFailoverTests
{
    private static readonly ProducerId Producer = new(7);
    private static readonly ProducerEpoch Epoch = new(3);

    [Fact]
    public async Task A_producer_goes_on_with_its_transaction_at_the_next_leader()
    {
        await using var cluster = new ReplicaCluster(2);
        await TestAppend.Admit(cluster[1].Partition, Producer, Epoch, 0);
        var first = await TestAppend.Send(cluster[1].Partition, TestAppend.Transactional(Producer, Epoch, 0, "a"));
        await cluster.HasOnAll("a");

        cluster.Elect(2, 1, 2);
        await Eventually.Holds(() => cluster[2].Partition is { IsServing: true });
        var leader = cluster[2].Partition;
        Assert.True(leader.HasTransaction(Producer, Epoch));
        Assert.Equal(0, (await leader.AnnounceTransactionAsync(Producer, Epoch, 1, raisesEpochs: true)).Number);
        var again = await TestAppend.Send(leader, TestAppend.Transactional(Producer, Epoch, 0, "a"));
        var second = await TestAppend.Send(leader, TestAppend.Transactional(Producer, Epoch, 1, "b"));
        var late = await TestAppend.Send(leader, TestAppend.Transactional(Producer, Epoch, 3, "d"));

        Assert.Equal([(ReplicaError.None, 0L), (ReplicaError.None, 0L), (ReplicaError.None, 1L), (ReplicaError.OutOfOrderSequence, -1L)],
            new[] { first, again, second, late }.Select(outcome => (outcome.Error, outcome.BaseOffset.Value)));
        Assert.Equal(0, leader.Offsets!.Latest(ReadIsolation.Committed).Offset.Value);
        await TestAppend.Send(leader, new TransactionMarker(IsCommit: true, 0).ToBatch(Producer.Value, Epoch.Value, 0), fromClient: false);
        Assert.Equal(3, leader.Offsets!.Latest(ReadIsolation.Committed).Offset.Value);
    }

    [Fact]
    public async Task What_was_admitted_at_one_leader_is_not_at_the_next()
    {
        await using var cluster = new ReplicaCluster(2);
        await TestAppend.Admit(cluster[1].Partition, Producer, Epoch, 0);

        cluster.Elect(2, 1, 2);
        await Eventually.Holds(() => cluster[2].Partition is { IsServing: true });

        Assert.Equal(ReplicaError.InvalidTransactionState, (await TestAppend.Send(cluster[2].Partition, TestAppend.Transactional(Producer, Epoch, 0, "a"))).Error);
    }
}

using ActorBroker.Links;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replication;

namespace ActorBroker.Replicas.Tests.Streams;

public sealed class DeposedLeaderTests
{
    [Fact]
    public async Task An_append_that_came_with_the_news_of_another_leader_is_not_acknowledged()
    {
        await using var cluster = new ReplicaCluster(2);
        await TestAppend.Send(cluster[1].Partition, "a");
        await cluster.HasOnAll("a");
        var leader = cluster[1].Partition;

        // While the replica is busy with the first, all the others come together.
        using var first = new BlockingAppend();
        leader.Append(first);
        await first.Entered.Task.WaitAsync(Eventually.Deadline);
        var last = TestAppend.Send(leader, "b");
        for (var session = 1; session <= 10; session++)
        {
            var stream = new StreamKey(leader.LeaderEpoch, new NodeId(1), new BrokerEpoch(1), new NodeId(2), new BrokerEpoch(1), session);
            var refusal = new Refusal(stream, RefusalReason.FencedLeaderEpoch, new LeaderEpoch(leader.LeaderEpoch.Value + 1));
            Assert.True(leader.Inbox.TryAdd(new RefusalMessage(new TopicIdPartition(leader.TopicId, 0), refusal)));
        }

        first.Release();

        Assert.Equal(ReplicaError.NotLeader, (await last.WaitAsync(Eventually.Deadline)).Error);
    }

    [Fact]
    public async Task The_only_replica_goes_on_when_an_earlier_leader_takes_it_for_its_follower()
    {
        await using var cluster = new ReplicaCluster(1);
        var partition = cluster[1].Partition;
        var stream = new StreamKey(partition.LeaderEpoch, new NodeId(2), new BrokerEpoch(1), new NodeId(1), new BrokerEpoch(1), 1);

        Assert.True(partition.Inbox.TryAdd(new FetchStateMessage(new TopicIdPartition(partition.TopicId, 0), new FetchState(stream, LeaderEpoch.Unknown))));

        Assert.Equal(ReplicaError.None, (await TestAppend.Send(partition, "a").WaitAsync(Eventually.Deadline)).Error);
    }

    /// <summary>Keeps the replica's thread when it is answered.</summary>
    private sealed class BlockingAppend : Append, IDisposable
    {
        private readonly ManualResetEventSlim released = new();

        public BlockingAppend()
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1_700_000_000_000, default, "v"u8);
            Batches = builder.BuildArray();
            Acks = RequiredAcks.Leader;
        }

        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Release() => released.Set();

        public override void Complete(in AppendOutcome outcome)
        {
            Entered.SetResult();
            released.Wait(Eventually.Deadline);
        }

        public void Dispose() => released.Dispose();
    }
}

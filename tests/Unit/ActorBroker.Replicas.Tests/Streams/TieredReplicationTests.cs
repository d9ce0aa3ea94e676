using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Storage.Reading;
using Akka.Actor;

namespace ActorBroker.Replicas.Tests.Streams;

/// <summary>Replicas follow the catalog of remote segments. These nodes have no store: the tests write the catalog.</summary>
public sealed class TieredReplicationTests : IAsyncLifetime
{
    private static readonly ProducerId Producer = new(7);
    private static readonly ProducerEpoch Epoch = new(3);

    private readonly ReplicaCluster cluster = new(
        3, leader: null, ("remote.storage.enable", "true"), ("local.retention.bytes", "0"), ("retention.bytes", "0"));

    private TopicIdPartition id;

    public Task InitializeAsync()
    {
        id = new TopicIdPartition(cluster[1].Partition.TopicId, 0);
        cluster.Change(new RemoteTopicAdded(id.TopicId, "t"));
        return Task.CompletedTask;
    }

    public Task DisposeAsync() => cluster.DisposeAsync().AsTask();

    // KAFKA-17020: local segments stayed on a follower.
    [Fact]
    public async Task Every_replica_deletes_only_what_is_copied()
    {
        await Produce(1, 2);
        Copy(0, 2, epoch: 0);
        await HasOffsets((0, 2, 2), 1, 2, 3);

        await Produce(1, 1);
        Copy(2, 3, epoch: 0, RemoteSegmentState.Started);
        await MaintainUntil(static view => view.SegmentCount == 2, 1, 2, 3);
        await HasOffsets((0, 2, 3), 1, 2, 3);

        Copy(2, 3, epoch: 0);
        await Eventually.Holds(() => Enumerable.Range(1, 3).All(node => ViewOf(node) is { SizeInBytes: 0, LogStartOffset.Value: 0 }));
    }

    [Fact]
    public async Task A_copy_of_another_history_frees_nothing()
    {
        await Elect(2, 1, 2, 3);
        await Produce(2, 2);
        Copy(0, 2, epoch: 0);

        await MaintainUntil(static view => view.SegmentCount == 2, 1, 2, 3);
        await HasOffsets((0, 0, 2), 1, 2, 3);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_follower_below_the_local_start_gets_epochs_and_producers_from_the_leader(int held)
    {
        await Produce(1, held);
        await cluster.Kill(3);
        await Elect(2, 1, 2);
        await TestAppend.Admit(cluster[2].Partition, Producer, Epoch, 0);
        await TestAppend.Send(cluster[2].Partition, TestAppend.Transactional(Producer, Epoch, 0, "a"));
        Copy(0, held + 1, epoch: 1);
        await HasOffsets((0, held + 1, held + 1), 1, 2);
        var abort = new TransactionMarker(IsCommit: false, 0).ToBatch(Producer.Value, Epoch.Value, 0);
        await TestAppend.Send(cluster[2].Partition, abort, fromClient: false);

        cluster.Start(3);
        await cluster.HasIsr(1, 2, 3);
        await HasOffsets((0, held + 1, held + 2), 3);

        Assert.Equal(ViewOf(2)!.LeaderEpochs.Entries.ToArray(), ViewOf(3)!.LeaderEpochs.Entries.ToArray());
        Assert.Equal(held, Assert.Single(ViewOf(3)!.AbortedTransactions(Offset.Zero, new Offset(held + 2))).FirstOffset.Value);
        await Elect(3, 1, 2, 3);
        await Produce(3, 1);
        await HasOffsets((0, held + 1, held + 3), 1, 2, 3);
    }

    [Fact]
    public async Task A_log_start_within_the_remote_part_is_fenced_and_survives_a_crash()
    {
        await Produce(1, 4);
        Copy(0, 4, epoch: 0);
        await HasOffsets((0, 4, 4), 1, 2, 3);

        var leader = cluster[1].Partition;
        Assert.Equal(ReplicaError.NotLeader, (await leader.AdvanceLogStartAsync(new Offset(3), new LeaderEpoch(9))).Error);
        Assert.Equal(1, (await leader.AdvanceLogStartAsync(new Offset(1), leader.LeaderEpoch)).LowWatermark.Value);
        Assert.Equal(2, (await leader.DeleteRecordsAsync(new Offset(2))).LowWatermark.Value);
        await cluster.Kill(1);
        await cluster.Kill(2);
        cluster.Start(2);

        await HasOffsets((2, 4, 4), 2, 3);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_leader_whose_log_is_shorter_than_the_remote_log_continues_after_it(int held)
    {
        await Produce(1, held);
        await Elect(3, 1, 2, 3);
        Copy(0, 10, epoch: 0);
        Copy(10, 20, epoch: 1);

        await Elect(2, 1, 2, 3);
        await Produce(2, 1);

        await HasOffsets((0, 20, 21), 1, 2, 3);
        Assert.Equal([0L, 10, 20], ViewOf(1)!.LeaderEpochs.Entries.ToArray().Select(static entry => entry.StartOffset.Value));
    }

    [Fact]
    public async Task Discarding_the_copies_moves_the_log_start_to_the_local_start()
    {
        await Produce(1, 2);
        Copy(0, 2, epoch: 0);
        await HasOffsets((0, 2, 2), 1, 2, 3);

        cluster.Change(new RemoteTopicDiscarded(id.TopicId));

        await Eventually.Holds(() => Enumerable.Range(1, 3).All(node => ViewOf(node)?.LogStartOffset.Value == 2));
    }

    [Fact]
    public async Task A_follower_whose_image_lacks_the_copies_keeps_the_remote_part()
    {
        await Produce(1, 2);
        Copy(0, 2, epoch: 0);
        await HasOffsets((0, 2, 2), 1, 2, 3);
        await Produce(1, 1);
        await Eventually.Holds(() => ViewOf(3)?.HighWatermark.Value == 3);

        cluster.ChangeFor([3], new RemoteTopicDiscarded(id.TopicId));
        cluster[3].Partition.Replica.Tell(ReplicaActor.Maintain.Instance);
        Assert.Equal(ReplicaError.NotLeader, (await cluster[3].Partition.Ask(new DeleteRecords(Offset.Zero))).Error);

        Assert.Equal(Offset.Zero, ViewOf(3)!.LogStartOffset);
    }

    private LogView? ViewOf(int node) => cluster[node].Partition.Log?.View;

    private Task Elect(int node, params int[] isr)
    {
        cluster.Elect(node, isr);
        return Eventually.Holds(() => cluster[node].Partition is { IsServing: true } led && led.LeaderEpoch == cluster.State.LeaderEpoch);
    }

    private async Task Produce(int leader, int count)
    {
        for (var i = 0; i < count; i++)
        {
            Assert.Equal(ReplicaError.None, (await TestAppend.Send(cluster[leader].Partition, "value")).Error);
        }
    }

    private void Copy(long from, long end, int epoch, RemoteSegmentState state = RemoteSegmentState.Finished) =>
        cluster.Change(new RemoteSegmentSet(
            id, new(Guid.NewGuid(), new(from), new(end), 1, 0, new(epoch), [new(new(epoch), new(from))]) { State = state }));

    private Task HasOffsets((long Start, long LocalStart, long End) expected, params int[] nodes) =>
        MaintainUntil(view => (view.LogStartOffset.Value, view.LocalStartOffset.Value, view.LogEndOffset.Value) == expected, nodes);

    private Task MaintainUntil(Func<LogView, bool> condition, params int[] nodes) => Eventually.Holds(() => nodes.All(node =>
    {
        if (ViewOf(node) is { } view && condition(view))
        {
            return true;
        }

        cluster[node].Partition.Replica.Tell(ReplicaActor.Maintain.Instance);
        return false;
    }));
}

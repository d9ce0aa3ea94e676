using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Options;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using Akka.Actor;

namespace ActorBroker.Replicas.Tests.Hosting;

/// <summary>Whatever becomes of a replica, each append is completed exactly once.</summary>
public sealed class ReplicaFailureTests
{
    private static readonly TimeSpan Patience = Eventually.Deadline;

    [Fact]
    public async Task Appends_that_meet_a_failed_disk_are_each_refused_once_and_later_ones_too()
    {
        await using var node = await TestNode.Start(TestNode.TwoDirectories);
        var partition = await node.CreateTopic("t");
        var directory = partition.Log!.Directory;
        directory.MarkOffline(new IOException("the disk is gone"));

        var appends = Enumerable.Range(0, 10).Select(_ => OnceAppend.Send(partition)).ToList();
        var outcomes = await Task.WhenAll(appends.Select(append => append.Outcome)).WaitAsync(Patience);
        var later = await OnceAppend.Send(partition).Outcome.WaitAsync(Patience);

        Assert.All(outcomes, outcome => Assert.Contains(outcome.Error, new[] { ReplicaError.Offline, ReplicaError.NotLeader }));
        Assert.Equal(ReplicaError.Offline, later.Error);
        Assert.All(appends, append => Assert.Equal(1, append.Completions));
        Assert.Equal($"log directory {directory.Path} is offline: the disk is gone", partition.Failure);
    }

    [Fact]
    public async Task An_append_that_comes_after_its_topic_was_deleted_is_answered()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");

        var deletion = node.Ask<DeleteTopicsReply>(new DeleteTopics([new TopicReference("t", default)]));
        var during = Enumerable.Range(0, 1000).Select(_ => OnceAppend.Send(partition)).ToList();
        await deletion;
        await Task.WhenAll(during.Select(append => append.Outcome)).WaitAsync(Patience);
        await partition.Replica.GracefulStop(Patience);
        var after = await OnceAppend.Send(partition).Outcome.WaitAsync(Patience);
        var records = await partition.DeleteRecordsAsync(Offset.Unknown).WaitAsync(Patience);

        Assert.All(during, append => Assert.Equal(1, append.Completions));
        Assert.Equal(ReplicaError.NotLeader, after.Error);
        Assert.Equal(ReplicaError.NotLeader, records.Error);
    }

    [Fact]
    public async Task A_replica_that_stopped_by_itself_is_known_as_failed_and_nobody_waits_for_it()
    {
        await using var node = await TestNode.Start(options => options with { Replicas = new ReplicaOptions { RestartPauseMs = 3_600_000, RestartMaxPauseMs = 3_600_000 } });
        var partition = await node.CreateTopic("t");

        await partition.Replica.GracefulStop(Patience, Kill.Instance);
        await node.WhenServing("t");
        var outcome = await OnceAppend.Send(partition).Outcome.WaitAsync(Patience);

        Assert.Equal(ReplicaError.NotLeader, outcome.Error);
        Assert.False(partition.IsServing);
        Assert.NotNull(partition.Failure);
        Assert.Null(partition.Offsets);
    }

    [Fact]
    public async Task A_node_whose_metadata_cannot_be_written_ends()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        partition.Log!.Directory.MarkOffline(new IOException("the disk is gone"));

        _ = node.Ask<DeleteTopicsReply>(new DeleteTopics([new TopicReference("t", default)]));

        await Assert.ThrowsAsync<IOException>(() => node.Ended.WaitAsync(Patience));
    }

    private sealed class OnceAppend : Append
    {
        private readonly TaskCompletionSource<AppendOutcome> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private int completions;

        public Task<AppendOutcome> Outcome => done.Task;

        public int Completions => Volatile.Read(ref completions);

        public static OnceAppend Send(Partition partition)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1_700_000_000_000, default, "v"u8);
            var append = new OnceAppend { Batches = builder.BuildArray(), Acks = RequiredAcks.Leader };
            partition.Append(append);
            return append;
        }

        public override void Complete(in AppendOutcome outcome)
        {
            Interlocked.Increment(ref completions);
            done.TrySetResult(outcome);
        }
    }
}

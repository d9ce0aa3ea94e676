using ActorBroker.Metadata;
using ActorBroker.Model.Options;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Upkeep;

namespace ActorBroker.Replicas.Tests.Upkeep;

public sealed class MoverTests
{
    [Theory]
    [InlineData("os")]
    [InlineData("group-commit")]
    public async Task A_replica_is_moved_while_it_is_written(string flushMode)
    {
        await using var node = await TestNode.Start(TestNode.TwoDirectories);
        var directories = node.Directories;
        var partition = await node.CreateTopic("t", ("segment.bytes", "5000"), ("flush.mode", flushMode));
        var appends = Enumerable.Range(0, 300).Select(i => TestAppend.Send(partition, $"v{i}")).ToList();
        await appends[20];

        var to = Other(directories, partition);
        Assert.Equal(ReplicaError.None, await directories.MoveAsync("t", 0, to));
        for (var i = 300; partition.DataDirectory != to; i++)
        {
            appends.Add(TestAppend.Send(partition, $"v{i}"));
            await appends[^1];
        }

        appends.Add(TestAppend.Send(partition, $"v{appends.Count}"));
        var outcomes = await Task.WhenAll(appends);
        Assert.All(outcomes, outcome => Assert.Equal(ReplicaError.None, outcome.Error));
        Assert.Equal(Enumerable.Range(0, appends.Count).Select(i => $"v{i}"), TestAppend.ReadAll(partition));
        Assert.Null(partition.Moving);
        Assert.True(Directory.Exists(Path.Combine(to, "t-0")));
    }

    [Fact]
    public async Task A_move_that_a_stop_interrupted_goes_on()
    {
        await using var node = await TestNode.Start(TestNode.TwoDirectories);
        var directories = node.Directories;
        var partition = await node.CreateTopic("t");
        await TestAppend.Send(partition, "a");
        var to = Other(directories, partition);
        Assert.NotNull(node.Logs.BeginMove(node.Logs.Find(partition.Id)!, to));

        await node.Restart(cleanly: true);
        partition = node.Partitions.Find("t", 0)!;
        await Eventually.Holds(() => partition.DataDirectory == to);

        Assert.Equal(["a"], TestAppend.ReadAll(partition));
    }

    [Fact]
    public async Task Several_replicas_are_moved_at_once_and_share_the_rate()
    {
        // At a byte each second, whoever copied once waits.
        await using var node = await TestNode.Start(options => WithMover(TestNode.TwoDirectories(options), new MoverOptions { Threads = 2, MaxBytesPerSecond = 1 }));
        var directories = node.Directories;
        var moved = new List<Partition>();
        for (var i = 0; i < 3; i++)
        {
            moved.Add(await node.CreateTopic($"t{i}"));
            await TestAppend.Send(moved[i], new string('v', 1000));
            await TestAppend.Send(moved[i], "behind");
            Assert.Equal(ReplicaError.None, await directories.MoveAsync($"t{i}", 0, Other(directories, moved[i])));
        }

        await Eventually.Holds(() => moved.Count(partition => partition.Moving is { SizeInBytes: > 0 }) == 2);
        Assert.All(moved, partition => Assert.Equal(2, TestAppend.ReadAll(partition).Count));

        // One that is deleted meanwhile makes room for the next.
        var deleted = moved.First(partition => partition.Moving is not null);
        var waiting = moved.Single(partition => partition.Moving is null);
        Assert.True((await node.Ask<DeleteTopicsReply>(new DeleteTopics([new TopicReference(deleted.Id.Topic, default)]))).Topics[0].Verdict.IsOk);
        Assert.Equal(ReplicaError.None, await directories.MoveAsync(waiting.Id.Topic, 0, Other(directories, waiting)));
        await Eventually.Holds(() => waiting.Moving is { SizeInBytes: > 0 });
        Assert.DoesNotContain(node.Logs.Directories, directory => directory.State.IsOffline);
    }

    [Fact]
    public async Task What_cannot_be_moved_is_refused_as_kafka_does()
    {
        await using var node = await TestNode.Start(TestNode.TwoDirectories);
        var directories = node.Directories;
        var partition = await node.CreateTopic("t");
        var to = Other(directories, partition);

        Assert.Equal(ReplicaError.UnknownLogDirectory, await directories.MoveAsync("t", 0, "/nowhere"));
        Assert.Equal(ReplicaError.NoReplica, await directories.MoveAsync("later", 0, directories.Paths[1]));
        Assert.Equal(directories.Paths[1], (await node.CreateTopic("later")).DataDirectory);
        Assert.Equal(ReplicaError.None, await directories.MoveAsync("t", 0, partition.DataDirectory!));
        node.Logs.Directories.Single(directory => directory.Path == to).State.MarkOffline(new IOException("broken"));
        Assert.Equal(ReplicaError.Offline, await directories.MoveAsync("t", 0, to));
        Assert.True(directories.IsOffline(to));
    }

    private static BrokerOptions WithMover(BrokerOptions options, MoverOptions mover) => options with { Storage = options.Storage with { Mover = mover } };

    private static string Other(DataDirectories directories, Partition partition) => directories.Paths.Single(path => path != partition.DataDirectory);
}

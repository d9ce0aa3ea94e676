using System.Collections.Immutable;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Model.Configs;
using ActorBroker.Replicas.Partitions;

namespace ActorBroker.Replicas.Tests.Partitions;

/// <summary>When fetches that wait are woken.</summary>
public sealed class FetchPurgatoryTests
{
    private readonly FetchPurgatory purgatory = new();
    private readonly Partition[] partitions = [.. Enumerable.Range(0, 3).Select(NewPartition)];
    private int woken;

    [Fact]
    public void A_fetch_is_woken_once_when_what_it_lacks_has_come()
    {
        using var fetch = Wait(missing: 100, partitions[0]);

        partitions[0].Readable.Add(60);
        Assert.Equal(0, woken);
        partitions[0].Readable.Add(40);
        partitions[0].Readable.Add(500);

        Assert.Equal(1, woken);
        Assert.True(fetch.HasEnough);
    }

    [Fact]
    public void What_comes_between_the_look_and_the_wait_counts()
    {
        using var fetch = purgatory.Enter([partitions[0]], () => woken++);
        fetch.BeginLook();
        partitions[0].Readable.Add(100);

        fetch.Await(missing: 100);

        Assert.Equal(1, woken);
    }

    [Fact]
    public void What_comes_to_several_partitions_is_added_up()
    {
        using var fetch = Wait(missing: 90, partitions);
        for (var round = 0; round < 100 && !fetch.HasEnough; round++)
        {
            var before = woken;
            partitions[round % 3].Readable.Add(7);
            if (woken > before && !fetch.HasEnough)
            {
                fetch.AwaitRest();
            }

            Assert.True(woken > before || !fetch.HasEnough, "it has enough and sleeps");
        }

        Assert.True(fetch.HasEnough);
        Assert.InRange(woken, 1, 12);
    }

    [Fact]
    public void Everybody_is_woken_by_what_is_no_bytes()
    {
        using var first = Wait(int.MaxValue, partitions[0]);
        using var second = Wait(1, partitions[0], partitions[1]);

        partitions[0].Readable.WakeAll();

        Assert.Equal(2, woken);
        Assert.True(first.HasEnough);
    }

    [Fact]
    public void Removing_a_partition_wakes_its_fetches_without_the_replica()
    {
        var local = new LocalPartitions();
        local.Add(partitions[0]);
        using var fetch = Wait(int.MaxValue, partitions[0]);

        local.Remove(partitions[0]);

        Assert.Equal(1, woken);
        Assert.True(fetch.HasEnough);
    }

    [Fact]
    public void Who_left_is_not_woken_and_not_counted()
    {
        var fetch = Wait(1, partitions);
        using var other = Wait(1, partitions[1]);
        Assert.Equal(2, purgatory.Count);

        fetch.Dispose();
        partitions[0].Readable.Add(1);

        Assert.Equal(0, woken);
        Assert.Equal(1, purgatory.Count);
        Assert.Equal([false, true, false], partitions.Select(partition => partition.IsAwaited));
    }

    [Fact]
    public async Task No_wake_is_lost_between_threads()
    {
        const int Rounds = 20_000;
        using var signal = new SemaphoreSlim(0);
        using var fetch = purgatory.Enter([partitions[0]], () => signal.Release());
        var published = 0;
        var writer = Task.Run(() =>
        {
            for (var i = 1; i <= Rounds; i++)
            {
                Volatile.Write(ref published, i);
                partitions[0].Readable.Add(1);
            }
        });

        for (var read = 0; read < Rounds;)
        {
            fetch.BeginLook();
            var seen = Volatile.Read(ref published);
            if (seen == read)
            {
                fetch.Await(missing: 1);
                Assert.True(await signal.WaitAsync(Eventually.Deadline));
            }

            read = seen;
        }

        await writer;
    }

    private static Partition NewPartition(int index)
    {
        ImmutableArray<NodeId> replicas = [new(1)];
        var image = new PartitionImage(index, replicas, replicas, replicas[0], new LeaderEpoch(0), new PartitionEpoch(0));
        return new Partition(new TopicPartition("t", index), TopicId.NewRandom(), image, TopicConfig.From(new Dictionary<string, string>(), new Dictionary<string, string>()), replicas[0]);
    }

    private WaitingFetch Wait(long missing, params Partition[] partitions)
    {
        var fetch = purgatory.Enter(partitions, () => woken++);
        fetch.BeginLook();
        fetch.Await(missing);
        return fetch;
    }
}

using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using static ActorBroker.Replicas.Tests.Mirrors.MirrorCluster;

namespace ActorBroker.Replicas.Tests.Mirrors;

public sealed class MirrorSealTests
{
    [Fact]
    public async Task Sealing_aborts_open_transactions_and_reports_the_same_on_the_next_leader()
    {
        await using var mirror = await Start(2);
        await mirror.Append(
            Produced(0, producer: 7, transactional: true),
            Produced(1, producer: 9, transactional: true),
            new TransactionMarker(IsCommit: false, 5).ToBatch(7, 0, 1000, baseOffset: 2, SourceEpoch),
            new TransactionMarker(IsCommit: true, 5).ToBatch(9, 0, 1000, baseOffset: 3, SourceEpoch),
            Produced(4, producer: 8, transactional: true));
        Assert.Equal(4, mirror.Leader.Log!.View.LastStableOffset.Value);
        Assert.Equal(ReplicaError.NotLeader, (await mirror.Leader.SealMirrorAsync(mirror.Epoch)).Error);

        await mirror.Enter(MirrorState.Sealing);
        var first = await mirror.Leader.SealMirrorAsync(mirror.Epoch);
        await mirror.RestartAndElect(2);

        Assert.Equal(new MirrorSeal(ReplicaError.None, new(5), 1, new(9)), first);
        Assert.Equal(first, await mirror.Leader.SealMirrorAsync(mirror.Epoch));
        var read = mirror.Leader.Read(Offset.Zero, 1 << 20, ReadIsolation.Committed, true, LeaderEpoch.Unknown);
        read.Records.Release();
        Assert.Equal(6, read.LastStableOffset.Value);
        Assert.Equal([new AbortedRange(new(7), new(0)), new AbortedRange(new(8), new(4))], read.Aborted);
    }

    [Fact]
    public async Task An_empty_mirror_switches_at_its_log_start()
    {
        await using var mirror = await Start(2);
        await mirror.Leader.AdvanceMirrorStartAsync(new(40), mirror.Epoch);
        await mirror.Enter(MirrorState.Sealing);

        Assert.Equal(new MirrorSeal(ReplicaError.None, new(40), 0, ProducerId.None), await mirror.Leader.SealMirrorAsync(mirror.Epoch));
    }

    [Theory]
    [InlineData("the same leader")]
    [InlineData("a follower")]
    [InlineData("a restarted leader")]
    [InlineData("a new replica")]
    public async Task Local_producers_may_have_the_ids_of_source_producers_on(string leader)
    {
        await using var mirror = await Start(2);
        await mirror.Append(Produced(0, producer: 1), Produced(1, producer: 2), Produced(2, producer: 3, epoch: 9, transactional: true));
        await mirror.Promote();
        Assert.Equal(4, await Produce(1));

        if (leader == "a new replica")
        {
            mirror.Nodes.Assign(1);
            await Eventually.Holds(() => mirror.Nodes[2].Logs.Logs.Count == 0);
            mirror.Nodes.Assign(1, 2);
            await mirror.Nodes.HasIsr(1, 2);
        }

        await (leader == "a restarted leader" ? mirror.RestartAndElect(1) : mirror.Elect(leader == "the same leader" ? 1 : 2));

        // The first is a retry. The source's state would make the second a duplicate and fence the third.
        Assert.Equal((4, 5, 6), (await Produce(1), await Produce(2), await Produce(3)));

        async Task<long> Produce(long producer) => (await TestAppend.Send(mirror.Leader, Produced(0, producer))).BaseOffset.Value;
    }
}

using System.Collections.Immutable;
using ActorBroker.Harness;
using ActorBroker.Metadata;
using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Transactions;

public sealed class RefusedBatchesTests : TransactionTests
{
    [Fact]
    public async Task A_batch_that_was_sent_behind_a_refused_one_waits_for_it()
    {
        await RefuseAndThenLead();

        var early = await Send(sequence: 1);
        var first = await Send(sequence: 0);
        var second = await Send(sequence: 1);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, early);
        Assert.Equal((ErrorCode.None, ErrorCode.None), (first, second));
    }

    [Fact]
    public async Task A_refused_batch_that_went_another_way_holds_nothing_back()
    {
        await RefuseAndThenLead();
        using var other = await Node.Connect();
        await Send(sequence: 0, other);

        var next = await Send(sequence: 1);

        Assert.Equal(ErrorCode.None, next);
    }

    [Fact]
    public async Task A_refused_batch_that_never_comes_again_holds_back_no_more_than_can_be_under_way()
    {
        await RefuseAndThenLead();
        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await Send(sequence: 100));
        }

        Assert.Equal(ErrorCode.None, await Send(sequence: 100));
    }

    private async Task RefuseAndThenLead()
    {
        var id = await Node.CreateTopic("late", ClusterNode.Other, ClusterNode.Self);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await Send(sequence: 0));
        Node.Apply(new PartitionChanged(id, 0, Isr: [ClusterNode.Self], Leader: ClusterNode.Self));
        await Eventually.Holds(() => Node.Partitions.Find("late", 0) is { IsServing: true }, "the replica leads");
    }

    private async Task<ErrorCode> Send(int sequence, WireClient? client = null) =>
        (await (client ?? Client).Call<ProduceResponse>(Request(null, ("late", Batch(sequence, transactional: false))), version: 12)).Responses[0].PartitionResponses[0].ErrorCode;
}

using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Messages;
using ActorBroker.Server.Tests.Cluster;

namespace ActorBroker.Server.Tests.Transactions;

/// <summary>What consumers see of transactions (KIP-98).</summary>
public sealed class CommittedReadTests : TransactionTests
{
    [Fact]
    public async Task An_open_transaction_hides_what_follows_from_readers_of_committed_records()
    {
        await Client.Produce(Topic);
        await Produce(Batch(0));
        await Client.Produce(Topic);

        var committed = (await Fetch(1, committed: true)).Responses[0].Partitions[0];
        var all = (await Fetch(1, committed: false)).Responses[0].Partitions[0];

        Assert.Equal((1, 3, 0), (committed.LastStableOffset, committed.HighWatermark, committed.Records!.Size));
        Assert.Empty(committed.AbortedTransactions!);
        Assert.Equal((1, 3, true), (all.LastStableOffset, all.HighWatermark, all.Records!.Size > 0));
        Assert.Null(all.AbortedTransactions);
    }

    [Fact]
    public async Task Aborted_transactions_are_told_with_the_records_that_they_concern()
    {
        for (short epoch = 0; epoch < 3; epoch++)
        {
            await Produce(Batch(0, epoch: epoch));
            await End(Partition, commit: epoch == 1, (short)(epoch + 1));
        }

        var all = (await Fetch(0, committed: true)).Responses[0].Partitions[0];
        var first = (await Fetch(0, committed: true, maxBytes: 100)).Responses[0].Partitions[0];
        var second = (await Fetch(2, committed: true, maxBytes: 100)).Responses[0].Partitions[0];

        Assert.Equal([(Producer, 0L), (Producer, 4L)], all.AbortedTransactions!.Select(transaction => (transaction.ProducerId, transaction.FirstOffset)));
        Assert.Equal([0L], first.AbortedTransactions!.Select(transaction => transaction.FirstOffset));
        Assert.Empty(second.AbortedTransactions!);
        Assert.Equal(6, all.LastStableOffset);
    }

    [Fact]
    public async Task The_end_of_a_transaction_wakes_who_waits_for_its_records()
    {
        await Produce(Batch(0, value: new string('x', 5000)));
        using var reader = await Node.Connect();
        var waiting = reader.Call<FetchResponse>(
            new FetchRequest
            {
                MaxWaitMs = 60_000,
                MinBytes = 4000,
                MaxBytes = 1 << 20,
                IsolationLevel = 1,
                SessionEpoch = -1,
                Topics = [new() { Topic = Topic, Partitions = [new() { PartitionMaxBytes = 1 << 20 }] }],
            },
            12);
        await Harness.Eventually.Holds(() => Partition.IsAwaited, "the fetch waits");

        await End(Partition, commit: true, epoch: 1);

        Assert.True((await waiting).Responses[0].Partitions[0].Records!.Size > 5000);
    }

    [Fact]
    public async Task Offsets_behind_an_open_transaction_are_not_found_by_readers_of_committed_records()
    {
        await Produce(Batch(0, timestamp: 1000, transactional: false, producer: 9));
        await Produce(Batch(0, timestamp: 2000));
        await Produce(Batch(1, timestamp: 3000, transactional: false, producer: 9));

        Assert.Equal([1, 0, -1, -1], await Find(isolation: 1, -1, 500, 1500, 2500));
        Assert.Equal([3, 0, 1, 2], await Find(isolation: 0, -1, 500, 1500, 2500));
    }

    [Fact]
    public async Task Producers_are_described_with_their_open_transactions()
    {
        await Produce(Batch(0, epoch: 4, timestamp: 1000));
        await Produce(Batch(0, epoch: 2, producer: 8, timestamp: 3000));
        await End(Partition, commit: true, epoch: 3, producer: 8);
        await Node.CreateTopic("elsewhere", ClusterNode.Other);

        var response = await Client.Call<DescribeProducersResponse>(
            new DescribeProducersRequest { Topics = [new() { Name = Topic, PartitionIndexes = [0, 1] }, new() { Name = "elsewhere", PartitionIndexes = [0] }] }, 0);

        var partition = response.Topics[0].Partitions[0];
        Assert.Equal(
            [(7, 4, 0, 1000L, -1, 0L), (8, 3, -1, 2000L, 0, -1L)],
            partition.ActiveProducers.OrderBy(producer => producer.ProducerId).Select(producer =>
                (producer.ProducerId, producer.ProducerEpoch, producer.LastSequence, producer.LastTimestamp, producer.CoordinatorEpoch, producer.CurrentTxnStartOffset)));
        Assert.Equal(
            [ErrorCode.None, ErrorCode.UnknownTopicOrPartition, ErrorCode.NotLeaderOrFollower],
            response.Topics.SelectMany(topic => topic.Partitions).Select(partition => partition.ErrorCode));
    }

    private async Task<List<long>> Find(sbyte isolation, params long[] timestamps)
    {
        var offsets = new List<long>();
        foreach (var timestamp in timestamps)
        {
            var request = new ListOffsetsRequest { ReplicaId = -1, IsolationLevel = isolation, Topics = [new() { Name = Topic, Partitions = [new() { Timestamp = timestamp }] }] };
            offsets.Add((await Client.Call<ListOffsetsResponse>(request, 5)).Topics[0].Partitions[0].Offset);
        }

        return offsets;
    }
}

using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Transactions;

/// <summary>The client for .NET, where offsets of a group are committed with a transaction.</summary>
public sealed class TransformingConsumerTests(RunningNode node) : IClassFixture<RunningNode>
{
    private const string Topic = "input";

    [Fact]
    public async Task What_was_read_before_a_rebalance_is_not_committed_after_it()
    {
        await node.Run("", "topics", "--create", "--topic", Topic);
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Address, TransactionalId = "transformer" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord(Topic, null, "read"));
        await producer.CommitTransactionAsync();
        var rebalances = new Rebalances();
        await using var consumer = Consumer();
        await consumer.SubscribeAsync([Topic], rebalances);
        var read = await consumer.ConsumeAsync();

        await using var other = Consumer();
        await other.SubscribeAsync(Topic);

        // The application collects more records for its transaction, which lets the rebalance complete.
        consumer.Pause([read.Partition]);
        await Eventually.Holds(
            async () => rebalances.Revocations > 0 ? rebalances.Count >= 2 : await consumer.ConsumeAsync(TimeSpan.Zero) is not null,
            "the group has another generation", () => $"there were {rebalances.Count}");

        producer.BeginTransaction();
        var refused = await Assert.ThrowsAsync<KafkaException>(() => producer.SendOffsetsToTransactionAsync(
            new Dictionary<TopicPartition, OffsetAndMetadata> { [read.Partition] = new(read.Offset + 1) }, consumer.GroupMetadata));
        Assert.Equal(ErrorCode.IllegalGeneration, refused.Error);
    }

    private KafkaConsumer Consumer() => new(new ConsumerOptions
    {
        BootstrapServers = node.Address, GroupId = "group", EnableAutoCommit = false, ReadCommitted = true, AutoOffsetReset = AutoOffsetReset.Earliest, HeartbeatIntervalMs = 50,
    });

    private sealed class Rebalances : IRebalanceListener
    {
        private int count;
        private int revocations;

        public int Revocations => Volatile.Read(ref revocations);

        public int Count => Volatile.Read(ref count);

        public Task OnAssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
        {
            Interlocked.Increment(ref count);
            return Task.CompletedTask;
        }

        public Task OnRevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation)
        {
            Interlocked.Increment(ref revocations);
            return Task.CompletedTask;
        }

        public Task OnLostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken cancellation) => Task.CompletedTask;
    }
}

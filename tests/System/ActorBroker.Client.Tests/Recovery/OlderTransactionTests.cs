using ActorBroker.Harness;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Tests;

/// <summary>Transactions below <c>transaction.version</c> 2, where the producer adds partitions and requests new epochs.</summary>
public sealed class OlderTransactionTests : RecoveryTest
{
    private static readonly Dictionary<TopicPartition, OffsetAndMetadata> Offsets = new() { [new("t", 1)] = new(7) };

    [Fact]
    public async Task Each_transaction_adds_its_partition_and_group_once_and_keeps_the_epoch()
    {
        await using var producer = await StartAsync();
        Kafka.Faults.Answer(ApiKey.AddPartitionsToTxn, ErrorCode.ConcurrentTransactions, times: 7);
        await CommitAsync(producer, "a");
        producer.BeginTransaction();
        await producer.ProduceAsync(RecordOf("b"));
        var before = Kafka.Requests.Count;
        await producer.ProduceAsync(RecordOf("c"));
        await producer.SendOffsetsToTransactionAsync(Offsets, new("g"));
        await producer.SendOffsetsToTransactionAsync(Offsets, new("g"));
        await producer.CommitTransactionAsync();

        await ExpectCommittedAsync("a", "b", "c");
        await Eventually.Holds(async () => await Kafka.Admin.ListGroupOffsetsAsync("g") is [{ Offset: 7 }]);
        Assert.DoesNotContain(Kafka.Requests.Skip(before), static request => request.Api == ApiKey.AddPartitionsToTxn);
        Assert.Single(Kafka.Requests, static request => request.Api == ApiKey.AddOffsetsToTxn);
        Assert.Equal(
            (11, 3, 4, 4),
            (Last(ApiKey.Produce), Last(ApiKey.AddPartitionsToTxn), Last(ApiKey.TxnOffsetCommit), Last(ApiKey.EndTxn)));
        Assert.Equal(0, await EpochAsync());
    }

    [Theory]
    [InlineData(ApiKey.Produce, ErrorCode.InvalidRecord)]
    [InlineData(ApiKey.Produce, ErrorCode.UnknownProducerId)]
    [InlineData(ApiKey.AddPartitionsToTxn, ErrorCode.TopicAuthorizationFailed)]
    public async Task After_an_abortable_error_the_next_transaction_has_a_new_epoch(ApiKey api, ErrorCode code)
    {
        await using var producer = await StartAsync();
        await CommitAsync(producer, "a");
        Kafka.Faults.Answer(api, code);
        producer.BeginTransaction();

        Assert.Equal(code, (await Assert.ThrowsAsync<KafkaException>(() => producer.ProduceAsync(RecordOf("failed")))).Error);
        await Assert.ThrowsAsync<KafkaException>(() => producer.CommitTransactionAsync());
        await producer.AbortTransactionAsync();
        await CommitAsync(producer, "b");

        await ExpectCommittedAsync("a", "b");
        Assert.Equal(1, await EpochAsync());
    }

    [Theory]
    [InlineData(ApiKey.AddPartitionsToTxn)]
    [InlineData(ApiKey.EndTxn)]
    public async Task A_lost_response_is_retried_and_retires_the_epoch(ApiKey api)
    {
        await using var producer = await StartAsync();
        Kafka.Faults.LoseAnswer(api);
        Kafka.Faults.LoseAnswer(ApiKey.InitProducerId);
        await CommitAsync(producer, "a");
        await CommitAsync(producer, "b");

        await ExpectCommittedAsync("a", "b");
        Assert.Equal(1, await EpochAsync());
    }

    [Fact]
    public async Task A_transaction_whose_partition_was_never_added_can_be_aborted()
    {
        await using var producer = await StartAsync();
        var unavailable = Kafka.Faults.Answer(ApiKey.AddPartitionsToTxn, ErrorCode.CoordinatorLoadInProgress, times: int.MaxValue);
        producer.BeginTransaction();
        var unsent = producer.ProduceAsync(RecordOf("unsent"));
        await unavailable.WhenFiredAsync(Eventually.Deadline);

        await producer.AbortTransactionAsync();
        unavailable.Stop();
        await CommitAsync(producer, "a");

        await Assert.ThrowsAsync<KafkaException>(() => unsent);
        Assert.Equal(["a"], await ValuesAsync());
    }

    [Fact]
    public async Task A_fenced_producer_learns_it_from_its_next_partition_and_leaves_its_successor_alone()
    {
        await using var earlier = await StartAsync();
        await using var later = Producer("transactional.id=x");
        await later.InitTransactionsAsync();
        later.BeginTransaction();
        await later.ProduceAsync(RecordOf("a"));

        earlier.BeginTransaction();
        var rejected = await Assert.ThrowsAsync<KafkaException>(() => earlier.ProduceAsync(RecordOf("zombie")));
        var fatal = await Assert.ThrowsAsync<KafkaException>(() => earlier.AbortTransactionAsync());
        await later.CommitTransactionAsync();

        Assert.Equal((ErrorCode.ProducerFenced, ErrorCode.ProducerFenced), (rejected.Error, fatal.Error));
        await ExpectCommittedAsync("a");
    }

    [Fact]
    public async Task A_commit_succeeds_although_the_producer_is_fenced_right_after_it()
    {
        await using var producer = await StartAsync();
        Kafka.Faults.LoseAnswer(ApiKey.EndTxn);
        Kafka.Faults.Answer(ApiKey.InitProducerId, ErrorCode.ProducerFenced);

        await CommitAsync(producer, "a");

        Assert.Equal(ErrorCode.ProducerFenced, Assert.Throws<KafkaException>(producer.BeginTransaction).Error);
        await ExpectCommittedAsync("a");
    }

    [Fact]
    public async Task A_producer_follows_the_level_between_transactions()
    {
        await using var producer = await StartAsync();
        List<short> versions = [];
        foreach (var (level, kind) in new[] { ((short)2, FeatureUpdateKind.Upgrade), ((short)0, FeatureUpdateKind.SafeDowngrade) })
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(RecordOf($"during {level}"));
            await OlderTransactionsPeer.SetLevelAsync(Kafka.BootstrapServers, level, kind);
            Kafka.Faults.CloseConnection(ApiKey.EndTxn); // Brokers report their levels to new connections.
            await producer.CommitTransactionAsync();
            versions.Add(Last(ApiKey.EndTxn));
            await CommitAsync(producer, $"after {level}");
            versions.Add(Last(ApiKey.EndTxn));
        }

        Assert.Equal([4, 5, 5, 4], versions);
        await ExpectCommittedAsync("during 2", "after 2", "during 0", "after 0");
    }

    private static async Task CommitAsync(IKafkaProducer producer, string value)
    {
        producer.BeginTransaction();
        await producer.EnqueueAsync(RecordOf(value));
        await producer.CommitTransactionAsync();
    }

    private async Task<KafkaProducer> StartAsync()
    {
        await OlderTransactionsPeer.SetLevelAsync(Kafka.BootstrapServers, 1, FeatureUpdateKind.SafeDowngrade);
        var producer = Producer("transactional.id=x", "retry.backoff.ms=10");
        await producer.InitTransactionsAsync();
        return producer;
    }

    private short Last(ApiKey api) => Kafka.Requests.Last(request => request.Api == api).Version;

    private async Task<int> EpochAsync() => (await Kafka.Admin.Transactions.DescribeAsync("x")).ProducerEpoch;

    private async Task ExpectCommittedAsync(params string[] values)
    {
        await Eventually.Holds(async () => (await ValuesAsync(committed: true)).Contains(values[^1]));
        Assert.Equal(values, await ValuesAsync(committed: true));
    }
}

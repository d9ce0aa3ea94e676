using ActorBroker.Model;
using ActorBroker.Protocol;
using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

/// <summary>Records whose calls are not awaited while they wait for metadata or buffer space.</summary>
public sealed class PendingRecordTests : RecoveryTest
{
    [Fact]
    public async Task An_abort_fails_a_record_that_waits_for_metadata()
    {
        await using var producer = await BeginAsync();
        DelayMetadata();

        var aborted = producer.ProduceAsync(RecordOf("aborted"));
        await producer.AbortTransactionAsync();
        producer.BeginTransaction();
        Kafka.Faults.LoseAnswer(ApiKey.Produce);
        await producer.ProduceAsync(RecordOf("committed"));
        await producer.CommitTransactionAsync();

        await Assert.ThrowsAsync<KafkaException>(() => aborted);
        Assert.Equal(["committed"], await ValuesAsync());
    }

    [Fact]
    public async Task A_commit_includes_records_and_offsets_that_were_not_awaited()
    {
        await using var producer = await BeginAsync();
        DelayMetadata();
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("t", 1)] = new(7) };

        Task[] calls = [producer.ProduceAsync(RecordOf("late")), producer.SendOffsetsToTransactionAsync(offsets, new("g"))];
        offsets.Clear();
        await producer.CommitTransactionAsync();

        await Task.WhenAll(calls);
        await Kafka.ExpectAsync("t", static record => record.ValueText == "late", committed: true);
        Assert.Equal(7, Assert.Single(await Kafka.Admin.ListGroupOffsetsAsync("g", [new("t", 1)], requireStable: true)).Offset);
    }

    [Theory]
    [InlineData(2_000_000, 0, "t")]
    [InlineData(1, 9, "t")]
    [InlineData(1, 0, "invalid name")]
    public async Task A_record_that_fails_before_it_is_sent_prevents_the_commit(int size, int partition, string topic)
    {
        await using var producer = await BeginAsync();

        var failed = producer.ProduceAsync(RecordOf(new string('x', size), partition, topic));

        Assert.Equal(ErrorCode.TransactionAbortable, (await Assert.ThrowsAsync<KafkaException>(() => producer.CommitTransactionAsync())).Error);
        await Assert.ThrowsAsync<KafkaException>(() => failed);
        await producer.AbortTransactionAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(RecordOf("next"));
        await producer.CommitTransactionAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Flush_and_dispose_deliver_waiting_records_in_order_and_unchanged(bool disposes)
    {
        await using var producer = Producer("buffer.memory=1000", "linger.ms=60000");
        DelayMetadata();
        var reused = new byte[1];
        for (; reused[0] < 200; reused[0]++)
        {
            _ = producer.ProduceAsync(new ProducerRecord("t", null, reused, Partition: 0));
        }

        await (disposes ? producer.DisposeAsync().AsTask() : producer.FlushAsync());

        Assert.Equal(Enumerable.Range(0, 200), (await Kafka.RecordsAsync("t")).Select(static record => (int)record.Value!.Value.Span[0]));
    }

    private Fault DelayMetadata() => Kafka.Faults.Delay(ApiKey.Metadata, TimeSpan.FromMilliseconds(300));

    private async Task<KafkaProducer> BeginAsync()
    {
        var producer = Producer("transactional.id=pending");
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        return producer;
    }
}

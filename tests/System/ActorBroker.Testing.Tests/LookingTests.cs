using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Testing.Tests;

public sealed class LookingTests : IAsyncLifetime
{
    private TestKafka kafka = null!;

    public async Task InitializeAsync() => kafka = await TestKafka.StartAsync(static o => o.Topic("orders", partitions: 2));

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    [Fact]
    public async Task Records_are_read_partition_by_partition()
    {
        await Produce(("a", 1), ("b", 0), ("c", 1));

        Assert.Equal(["b", "a", "c"], (await kafka.RecordsAsync("orders")).Select(static record => record.ValueText));
    }

    [Fact]
    public async Task An_expected_record_is_awaited_and_a_missing_one_is_answered_with_those_that_are_there()
    {
        var awaited = kafka.ExpectAsync("orders", static record => record.ValueText == "late", Eventually.Deadline);
        await Produce(("early", 0), ("late", 1));
        Assert.Equal(1, (await awaited).Partition.Partition);

        var missing = await Assert.ThrowsAsync<KafkaExpectationException>(() => kafka.ExpectAsync("orders", static record => record.ValueText == "never", TimeSpan.FromMilliseconds(300)));

        Assert.Contains("orders-0@0", missing.Message);
        Assert.Contains("= early", missing.Message);
    }

    [Fact]
    public async Task A_group_shows_its_members_offsets_and_lag()
    {
        await Produce(("a", 0), ("b", 0), ("c", 0));
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, GroupId = "readers", ClientId = "reader", AutoOffsetReset = AutoOffsetReset.Earliest, EnableAutoCommit = false });
        await consumer.SubscribeAsync("orders");
        await consumer.ConsumeAsync(Eventually.Deadline);
        await consumer.CommitAsync(new Dictionary<TopicPartition, OffsetAndMetadata> { [new("orders", 0)] = new(1) });

        var group = await kafka.ExpectGroupAsync("readers", static group => group.TotalLag == 2, Eventually.Deadline);

        Assert.Equal("reader", Assert.Single(group.Members).ClientId);
        var missing = await Assert.ThrowsAsync<KafkaExpectationException>(() => kafka.ExpectGroupAsync("readers", static group => group.TotalLag == 0, TimeSpan.Zero));
        Assert.Contains("orders-0@1 (lag 2)", missing.Message);
    }

    [Fact]
    public async Task Open_transactions_and_requests_are_seen()
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, ClientId = "payer", TransactionalId = "payments" });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", null, "x"));

        Assert.Equal("payments", Assert.Single(await kafka.OpenTransactionsAsync()).TransactionalId);
        await producer.CommitTransactionAsync();
        Assert.Empty(await kafka.OpenTransactionsAsync());
        Assert.Contains(kafka.Requests, static request => request is { Api: ApiKey.Produce, ClientId: "payer" } && request.Partitions[0].Topic == "orders");
    }

    private async Task Produce(params (string Value, int Partition)[] records)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var (value, partition) in records)
        {
            await producer.ProduceAsync(new ProducerRecord("orders", null, System.Text.Encoding.UTF8.GetBytes(value), partition));
        }
    }
}

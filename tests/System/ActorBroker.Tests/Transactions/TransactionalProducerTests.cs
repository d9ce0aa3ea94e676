using ActorBroker.Client;

namespace ActorBroker.Tests.Transactions;

/// <summary>The client for .NET against a node in this process.</summary>
public sealed class TransactionalProducerTests(RunningNode node) : IClassFixture<RunningNode>
{
    [Fact]
    public async Task A_producer_whose_transaction_took_too_long_aborts_it_and_goes_on()
    {
        await node.Run("", "topics", "--create", "--topic", "slow");
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = node.Address });
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = node.Address, TransactionalId = "slow", TransactionTimeoutMs = 500 });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("slow", null, "late"));
        await Eventually.Holds(async () => (await admin.Transactions.DescribeAsync("slow")).State == "CompleteAbort");

        await Assert.ThrowsAsync<KafkaException>(() => producer.CommitTransactionAsync());
        await producer.AbortTransactionAsync();
        await Eventually.Holds(() => TryWrite(producer, "kept"), "a transaction is in time");

        Assert.Equal("kept", await FirstCommitted("slow"));
    }

    private static async Task<bool> TryWrite(KafkaProducer producer, string value)
    {
        producer.BeginTransaction();
        try
        {
            await producer.ProduceAsync(new ProducerRecord("slow", null, value));
            await producer.CommitTransactionAsync();
            return true;
        }
        catch (KafkaException)
        {
            await producer.AbortTransactionAsync();
            return false;
        }
    }

    private async Task<string?> FirstCommitted(string topic)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = node.Address, AutoOffsetReset = AutoOffsetReset.Earliest, ReadCommitted = true });
        consumer.Assign([new Model.TopicPartition(topic, 0)]);
        using var limit = new CancellationTokenSource(Eventually.Deadline);
        return (await consumer.ConsumeAsync(limit.Token)).ValueText;
    }
}

using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Testing.Tests;

public sealed class TimeTests
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Fact]
    public async Task Records_go_when_their_retention_is_over()
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("orders", topicConfigs: ("retention.ms", "604800000")));
        await Produce(kafka, new ProducerOptions { BootstrapServers = kafka.BootstrapServers });

        kafka.Advance(TimeSpan.FromDays(6));
        await kafka.SettleAsync();
        Assert.Equal(0, await Start(kafka));

        kafka.Advance(TimeSpan.FromDays(2));
        await kafka.SettleAsync();
        Assert.Equal(1, await Start(kafka));
    }

    [Fact]
    public async Task A_member_that_is_silent_for_its_session_is_gone()
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("orders"));
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, GroupId = "readers", SessionTimeoutMs = 45_000, HeartbeatIntervalMs = 40_000 });
        await consumer.SubscribeAsync("orders");
        var reading = consumer.ConsumeAsync(Eventually.Deadline);
        await Eventually.Holds(() => consumer.Assignment.Count == 1);

        kafka.Advance(TimeSpan.FromSeconds(46));
        await kafka.SettleAsync();

        Assert.Empty((await kafka.Admin.DescribeGroupsAsync(["readers"]))[0].Members);
        await Produce(kafka, new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await consumer.DisposeAsync();
        _ = await Record.ExceptionAsync(async () => await reading);
    }

    [Fact]
    public async Task A_transaction_is_aborted_when_its_time_is_over()
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("orders"));
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, TransactionalId = "payments", TransactionTimeoutMs = 600_000 });
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();
        await producer.ProduceAsync(new ProducerRecord("orders", null, "never"));

        kafka.Advance(TimeSpan.FromMinutes(11));
        await kafka.SettleAsync();

        await Assert.ThrowsAnyAsync<KafkaException>(() => producer.CommitTransactionAsync());
    }

    [Fact]
    public async Task A_fetch_that_waits_goes_on_waiting_whatever_the_time_of_policies_is()
    {
        await using var kafka = await TestKafka.StartAsync(o => o.Topic("orders"));
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers, FetchMaxWaitMs = 60_000 });
        consumer.Assign([new KeyValuePair<TopicPartition, long>(Orders, 0)]);
        var reading = consumer.ConsumeAsync(Eventually.Deadline).AsTask();

        kafka.Advance(TimeSpan.FromDays(1));
        await kafka.SettleAsync();
        Assert.False(reading.IsCompleted);

        await Produce(kafka, new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        Assert.Equal("one", (await reading)!.ValueText);
    }

    [Fact]
    public async Task Time_does_not_go_back()
    {
        await using var kafka = await TestKafka.StartAsync();

        Assert.Contains("Start a new cluster",
            Assert.Throws<ArgumentOutOfRangeException>(() => kafka.Advance(TimeSpan.FromSeconds(-1))).Message);
    }

    private static async Task Produce(TestKafka kafka, ProducerOptions options)
    {
        await using var producer = new KafkaProducer(options);
        await producer.ProduceAsync(new ProducerRecord("orders", null, "one"));
    }

    private static async Task<long> Start(TestKafka kafka)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions { BootstrapServers = kafka.BootstrapServers });
        return (await consumer.BeginningOffsetsAsync([Orders]))[Orders];
    }
}

using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Testing;
using ActorBroker.Tests.Cli;
using ActorBroker.Tests.Lag;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace ActorBroker.Tests.Steering;

public sealed class SharedPauseTests
{
    [Fact]
    public async Task A_paused_share_partition_accepts_acknowledgements_and_delivers_after_the_resume()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("jobs", 2));
        await kafka.RunAsync("configs", "alter", "--group", "workers", "--add-config", "share.auto.offset.reset=earliest");
        await using var consumer = new KafkaShareConsumer(ShareConsumerOptions.FromProperties(
        [
            new("bootstrap.servers", kafka.BootstrapServers), new("group.id", "workers"), new("share.acknowledgement.mode", "explicit"),
            new("fetch.max.wait.ms", "50"),
        ]));
        await consumer.SubscribeAsync("jobs");
        await kafka.FillAsync("jobs", 1);
        var held = await NextAsync();

        Assert.Equal(0, (await kafka.RunAsync("groups", "pause", "workers", "-t", "jobs:0")).ExitCode);
        await consumer.AcknowledgeAsync(held, AcknowledgeType.Accept);
        await kafka.FillAsync("jobs", 1);
        await kafka.FillAsync("jobs", 1, partition: 1);

        var other = await NextAsync();
        await consumer.AcknowledgeAsync(other, AcknowledgeType.Accept);
        Assert.Equal(1, other.Partition.Partition);
        Assert.Null(await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(200)));
        Assert.Contains("group workers is paused for jobs:0", await kafka.CheckAsync());
        Assert.Contains("it is a share group", (await kafka.RunAsync("groups", "skip", "workers", "-t", "jobs:0")).Error);
        Assert.Equal(0, (await kafka.RunAsync("share-groups", "resume", "workers")).ExitCode);
        Assert.True(await NextAsync() is { Partition.Partition: 0, Offset: 1, DeliveryCount: 1 });

        async Task<ConsumeResult> NextAsync() => (await consumer.ConsumeAsync(Eventually.Deadline))!;
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData("classic")]
    [InlineData("quorum")]
    [InlineData("stream")]
    public async Task A_paused_queue_accepts_messages_and_delivers_them_after_the_resume(string type)
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Amqp = true);
        await using var connection =
            await new ConnectionFactory { Uri = kafka.AmqpAddress, ContinuationTimeout = Eventually.Deadline }.CreateConnectionAsync();
        var channel = await connection.CreateChannelAsync(new(true, true));
        await channel.QueueDeclareAsync("jobs", true, false, false, new Dictionary<string, object?> { ["x-queue-type"] = type });
        await channel.BasicQosAsync(0, 10, global: false);
        ConcurrentQueue<ulong> deliveries = [];
        var consumer = new AsyncEventingBasicConsumer(channel);
        consumer.ReceivedAsync += (_, delivery) =>
        {
            deliveries.Enqueue(delivery.DeliveryTag);
            return Task.CompletedTask;
        };
        await channel.BasicConsumeAsync("jobs", autoAck: false, consumer);
        await channel.BasicPublishAsync("", "jobs", "first"u8.ToArray());
        await Eventually.Holds(() => deliveries.Count == 1);

        Assert.Equal("Paused queue jobs.\n", (await QueuesAsync("pause")).Out);
        await channel.BasicAckAsync(deliveries.Single(), multiple: false);
        await channel.BasicPublishAsync("", "jobs", "second"u8.ToArray());

        await Eventually.Holds(async () => (await QueuesAsync("describe")).Out is var text && text.Contains("Unacknowledged: 0"));
        Assert.Matches("Deliveries: +paused", (await QueuesAsync("describe")).Out);
        Assert.True(type == "stream" || await channel.BasicGetAsync("jobs", autoAck: true) is null);
        await Eventually.Holds(async () => (await kafka.RunAsync("doctor")).Out.Contains("'jobs' in vhost '/' is paused"));
        Assert.Single(deliveries);
        Assert.Equal("Resumed queue jobs.\n", (await QueuesAsync("resume")).Out);
        await Eventually.Holds(() => deliveries.Count == 2);

        Task<CommandRun> QueuesAsync(string verb) =>
            kafka.RunAsync("queues", verb, "jobs", "--management-url", $"{kafka.AmqpManagementAddress}");
    }
}

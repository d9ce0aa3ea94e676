using ActorBroker.Model;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Tests.Protocol.ClientCalls;

namespace ActorBroker.Amqp.Tests.Protocol;

[Trait("Category", "Slow")]
public sealed class BlockedDestinationTests
{
    [Theory]
    [InlineData(true, 6000, 1000)]
    [InlineData(false, 12, 1 << 20)]
    public async Task A_blocked_queue_holds_back_only_its_own_messages(bool isDelayed, int count, int size)
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var (blocked, healthy) = (await channel.DurableAsync(), await channel.DurableAsync());
        var target = await channel.ExchangeAsync(isDelayed ? "x-delayed-message" : "topic", ("x-delayed-type", "topic"));
        var entry = isDelayed ? target : await channel.ExchangeAsync("fanout");
        if (!isDelayed)
        {
            await channel.QueueBindAsync(await channel.DurableAsync(("x-message-ttl", 0), ("x-dead-letter-exchange", target)), entry, "");
        }

        await channel.QueueBindAsync(blocked, target, "#");
        await channel.QueueBindAsync(healthy, target, "both");
        var partition = new TopicPartition($"queue.{blocked}", 0);
        await cluster.Kafka.Admin.Partitions.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [partition] = [2] });
        await Eventually.Holds(async () => (await cluster.Kafka.Admin.DescribeTopicsAsync([partition.Topic]))[0].Partitions[0].Isr is [2]);
        var delay = new BasicProperties { Headers = Table(("x-delay", 64)) };
        await cluster.Kafka.Nodes[1].KillAsync();
        var sender = await connection.CreateChannelAsync();

        for (var number = 0; number <= count; number++)
        {
            await sender.SendAsync(number == count ? "both" : "one", $"{number}".PadRight(size), delay, entry);
        }

        Assert.Equal($"{count}", (await (await channel.ConsumeAsync(healthy)).NextAsync()).Text.TrimEnd());
        await cluster.Kafka.Nodes[1].StartAsync();
        var late = await (await channel.ConsumeAsync(blocked, autoAck: true)).TakeAsync(count + 1);
        Assert.Equal(Enumerable.Range(0, count + 1).Select(number => $"{number}"), late.Select(one => one.Text.TrimEnd()));
    }

    [Fact]
    public async Task The_retries_for_a_full_queue_do_not_reach_the_other_destinations()
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var exchange = await channel.ExchangeAsync("fanout");
        var full = await channel.DurableAsync(("x-max-length", 1), ("x-overflow", "reject-publish"));
        var healthy = await channel.DurableAsync();
        await channel.QueueBindAsync(full, exchange, "");
        await channel.QueueBindAsync(healthy, exchange, "");
        var source = await channel.DurableAsync(
            Quorum, ("x-message-ttl", 0), ("x-dead-letter-exchange", exchange), ("x-dead-letter-strategy", "at-least-once"));

        await channel.FillAsync(source, 3);
        await Eventually.Holds(async () => await channel.MessageCountAsync(healthy) >= 3);

        Assert.Equal(["0", "1", "2"], (await (await channel.ConsumeAsync(full)).TakeAsync(3)).Select(one => one.Text).Order());
        Assert.Equal("0 1 2", await channel.DrainAsync(healthy));
    }

    [Fact]
    public async Task Rejected_messages_that_wait_for_a_destination_stay_rejected_after_a_restart()
    {
        const int count = 5000;
        await using var cluster = await AmqpCluster.StartAsync();
        await using var before = await cluster.ConnectAsync();
        var channel = await before.CreateChannelAsync();
        var source = await channel.DurableAsync([Quorum, .. DeadLettersTo("missing"), ("x-dead-letter-strategy", "at-least-once")]);
        await channel.FillAsync(source, count);
        await channel.BasicQosAsync(0, count, global: false);
        await channel.BasicNackAsync((await (await channel.ConsumeAsync(source)).TakeAsync(count))[^1].Tag, multiple: true, requeue: false);
        await channel.CloseAsync();

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();

        await using var after = await cluster.ConnectAsync();
        channel = await after.CreateChannelAsync();
        Assert.Null(await channel.GetAsync(source));
        await channel.QueueDeclareAsync("missing", durable: true, exclusive: false, autoDelete: false);
        await Eventually.Holds(async () => await channel.MessageCountAsync("missing") == count);
    }

    [Theory]
    [InlineData("x-max-length")]
    [InlineData("x-max-length-bytes")]
    public async Task Retained_dead_letters_count_towards_the_limit(string limit)
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var source = await channel.DurableAsync(
        [
            Quorum, .. DeadLettersTo("missing"), ("x-dead-letter-strategy", "at-least-once"), ("x-overflow", "reject-publish"),
            ("x-message-ttl", 0), (limit, 2),
        ]);

        await channel.FillAsync(source, 2);

        Assert.Equal(0u, await channel.MessageCountAsync(source));
        await Assert.ThrowsAsync<RabbitMQ.Client.Exceptions.PublishException>(() => channel.SendAsync(source, "2"));
    }
}

using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace ActorBroker.Amqp.Tests.Protocol;

public sealed class AmqpFailoverTests
{
    [Fact]
    public async Task A_consumer_survives_a_new_leader_and_publishes_fail_visibly_without_one()
    {
        await using var cluster = await AmqpCluster.StartAsync(3, static options => options.Config("queues.request-timeout", "15s"));
        await using var first = await cluster.ConnectAsync();
        var queue = await (await first.CreateChannelAsync()).DurableAsync();
        var queues = cluster.QueuesOf();
        var definition = queues.Topology.State.Queues[new("/", queue)];
        var leader = queues.Outlets.Queues.Locate(definition) - 1;
        await first.CloseAsync();
        var survivor = (leader + 2) % 3;
        await using var connection = await cluster.ConnectAsync(survivor);
        var (confirming, plain) = (await connection.ConfirmingAsync(), await connection.CreateChannelAsync());
        var inbox = await plain.ConsumeAsync(queue);
        await confirming.SendAsync(queue, "before");
        var held = await inbox.NextAsync();

        await cluster.Kafka.Nodes[leader].KillAsync();
        await confirming.SendAsync(queue, "after");
        await plain.BasicAckAsync(held.Tag, multiple: false);
        Assert.Equal("after", (await inbox.NextAsync()).Text);

        await cluster.Kafka.Nodes[(leader + 1) % 3].KillAsync();
        var nacked = confirming.SendAsync(queue, "unknown");
        await ElapseAsync(() => nacked.IsCompleted);
        await Assert.ThrowsAnyAsync<PublishException>(() => nacked);
        await plain.SendAsync(queue, "unknown");
        await ElapseAsync(() => !connection.IsOpen);
        Assert.Equal(541, connection.CloseReason!.ReplyCode);

        Task ElapseAsync(Func<bool> isDone) => Eventually.Holds(() =>
        {
            cluster.Kafka.Advance(TimeSpan.FromMilliseconds(100));
            return isDone();
        });
    }
}

using Azure.Messaging.ServiceBus;
using RabbitMQ.Client;

namespace ActorBroker.Azure.Tests.ServiceBus;

[Collection(nameof(AzureClusters))]
public sealed class BusLeaderChangeTests(AzureClusters clusters)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_locked_message_goes_to_no_other_receiver_after_a_move(bool isEntity)
    {
        var cluster = clusters.Three;
        await using var connection = await cluster.Amqp.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = isEntity ? await cluster.CreateAsync() : await channel.QueueDeclareAsync(AzureCluster.UniqueName(), true, false, false);
        await cluster.Amqp.MoveQueueAsync(queue, 1);
        await using var client = cluster.CreateClient();
        await using var other = cluster.CreateClient(2);
        await client.SendAsync(queue, "held", "free");
        var receiver = client.CreateReceiver(queue);
        var held = await receiver.NextAsync();

        await cluster.Amqp.MoveQueueAsync(queue, 2);

        Assert.Equal("free", (await other.CreateReceiver(queue).NextAsync()).Body.ToString());
        await receiver.CompleteMessageAsync(held);
    }

    [Fact]
    public async Task A_session_keeps_its_receiver_and_its_locks_after_a_move()
    {
        var cluster = clusters.Three;
        var queue = await cluster.CreateAsync(static entity => entity with { RequiresSession = true });
        await cluster.Amqp.MoveQueueAsync(queue, 1);
        await using var client = cluster.CreateClient();
        await using var other = cluster.CreateClient(2);
        await client.SendAsync(queue, new ServiceBusMessage("a") { SessionId = "s" }, new ServiceBusMessage("b") { SessionId = "s" });
        var session = await client.AcceptNextSessionAsync(queue);
        var held = await session.NextAsync();

        await cluster.Amqp.MoveQueueAsync(queue, 2);

        await BusCalls.FailsAsync(ServiceBusFailureReason.SessionCannotBeLocked, () => other.AcceptSessionAsync(queue, "s"));
        Assert.Equal("b", (await session.NextAsync()).Body.ToString());
        await session.CompleteMessageAsync(held);
        Assert.Equal(["b"], await client.PeekAsync(queue));
    }
}

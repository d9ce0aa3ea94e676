using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Protocol;

[Trait("Category", "Slow")]
public sealed class ExclusiveQueueTests
{
    [Fact]
    public async Task A_connection_is_closed_if_its_queue_is_lost_but_not_if_that_is_deleted()
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var tidy = await cluster.ConnectAsync();
        await using var unlucky = await cluster.ConnectAsync();
        var channel = await tidy.CreateChannelAsync();
        await channel.QueueDeleteAsync(await channel.QueueDeclareAsync());
        await channel.BasicCancelAsync((await channel.ConsumeAsync(await channel.QueueDeclareAsync())).Tag);
        string name = await (await unlucky.CreateChannelAsync()).QueueDeclareAsync();
        var topology = cluster.QueuesOf().Topology;

        // Another node's janitor makes this change after a long absence.
        await topology.ChangeAsync(new(topology.State.Queues[new("/", name)], IsDeletion: true));

        await Eventually.Holds(() => !unlucky.IsOpen);
        Assert.Equal(Constants.ConnectionForced, unlucky.CloseReason!.ReplyCode);
        Assert.Contains(name, unlucky.CloseReason.ReplyText);
        Assert.NotNull(await channel.QueueDeclareAsync());
    }
}

using ActorBroker.Queues.Hosting;
using ActorBroker.Queues.Peers;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Protocol;

[Collection(nameof(AmqpClusters))]
public sealed class QueueActorTests(AmqpClusters clusters)
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_queue_is_in_the_actor_tree_until_it_is_deleted()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.ConfirmingAsync();

        // The tree shows only the first hundred names.
        var name = await FillAsync(channel, AmqpCluster.UniqueName("! ü/$#?"));
        Assert.Equal(1, CountActors(name));

        await channel.QueueDeleteAsync(name);
        await Eventually.Holds(() => CountActors(name) == 0);
    }

    [Fact]
    public async Task An_exception_restarts_only_its_queue_which_keeps_its_messages()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var failing = await FillAsync(channel, AmqpCluster.UniqueName("!"));
        var other = await FillAsync(channel, AmqpCluster.UniqueName());
        var (failingHost, otherHost) = (HostOf(failing), HostOf(other));

        failingHost.Attach(new ThrowingPort());
        await failingHost.Closed.WaitAsync(Eventually.Deadline);

        Assert.Equal("kept", await channel.DrainAsync(failing));
        Assert.NotSame(failingHost, HostOf(failing));
        Assert.False(otherHost.IsStopped);
        await Eventually.Holds(() => CountActors(failing) == 1);
    }

    [Fact]
    public async Task An_actor_continues_in_order_after_any_number_of_failures()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        List<string> events = [];
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var actor = clusters.Single.QueuesOf().Context.Actors.Spawn("test", static () => { }, error => events.Add(error.Message));
        var expected = Enumerable.Range(0, 100).Select(static index => $"{index}").ToList();

        foreach (var pair in expected.Chunk(2))
        {
            actor.Post(() => throw new InvalidOperationException(pair[0]));
            actor.Dispatch(() => events.Add(pair[1]));
        }

        actor.Post(done.SetResult);
        actor.Stop();

        await done.Task.WaitAsync(Eventually.Deadline);
        Assert.Equal(expected, events);
    }

    private static async Task<string> FillAsync(IChannel channel, string name)
    {
        await channel.QueueDeclareAsync(name, durable: true, exclusive: false, autoDelete: false);
        await channel.SendAsync(name, "kept");
        return name;
    }

    private int CountActors(string queue) => clusters.Single.Kafka.Nodes[0].ActorTree.AsSpan().Count($"queue '{queue}' in vhost '/'");

    private QueueHost HostOf(string queue) => clusters.Single.QueuesOf().Hosts.All.Single(host => host.Queue.Name.Name == queue);

    private sealed class ThrowingPort : IPeerPort
    {
        public void Send(PeerMessage message)
        {
            if (message is QueueOpened)
            {
                throw new InvalidOperationException("an injected fault");
            }
        }
    }
}

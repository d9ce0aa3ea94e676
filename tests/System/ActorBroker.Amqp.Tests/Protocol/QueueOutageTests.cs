using ActorBroker.Client;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Clients;
using ActorBroker.Queues.Core;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.Topology;
using ActorBroker.Services.Runtime;
using Microsoft.Extensions.Logging.Abstractions;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Tests.Protocol.ClientCalls;

namespace ActorBroker.Amqp.Tests.Protocol;

public sealed class QueueOutageTests
{
    [Fact]
    [Trait("Category", "Slow")]
    public async Task After_a_restart_an_auto_delete_queue_is_deleted_unless_its_consumer_returns_or_it_had_none()
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var before = await cluster.ConnectAsync();
        var channel = await before.CreateChannelAsync();
        foreach (var queue in (string[])["abandoned", "resumed", "polled"])
        {
            await channel.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: true);
            await (queue == "polled" ? (Task)channel.GetAsync(queue) : channel.ConsumeAsync(queue));
        }

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();
        await using var after = await cluster.ConnectAsync();
        channel = await after.ConfirmingAsync();
        await channel.SendAsync("polled", "kept");
        await channel.ConsumeAsync("resumed");
        await cluster.Kafka.SettleAsync();

        cluster.Kafka.Advance(TimeSpan.FromMinutes(2));
        await cluster.Kafka.SettleAsync();

        Assert.Equal(["polled", "resumed"], cluster.QueuesOf().Topology.State.Queues.Keys.Select(static name => name.Name).Order());
        Assert.Equal((1u, "kept"), (await channel.ConsumerCountAsync("resumed"), await channel.DrainAsync("polled")));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_isolated_leader_does_not_delete_an_auto_delete_queue_that_is_in_use_elsewhere()
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        await using var first = await cluster.ConnectAsync();
        await (await first.CreateChannelAsync()).QueueDeclareAsync("work", durable: true, exclusive: false, autoDelete: true);
        var definition = cluster.QueuesOf().Topology.State.Queues[new("/", "work")];
        var leader = cluster.QueuesOf().Outlets.Queues.Locate(definition) - 1;
        await using var near = await cluster.ConnectAsync(leader);
        await using var far = await cluster.ConnectAsync((leader + 1) % 3);
        var (remote, service) = (await far.ConfirmingAsync(), cluster.QueuesOf(leader));
        var inbox = await remote.ConsumeAsync("work", autoAck: true);
        var host = service.Hosts.All.Single();

        var fault = cluster.Kafka.Faults.Partition([leader + 1]);
        await remote.SendAsync("work", "during");
        Assert.Equal("during", (await inbox.NextAsync()).Text);
        await Eventually.Holds(() => ((IQueueGateway)service.Context.Node.Gateway!).MayBeFenced);
        service.Peers.CloseLost([]);
        await Eventually.Holds(() => host.IsStopped || host.Stats!.Consumers == 0);
        cluster.Kafka.Advance(TimeSpan.FromSeconds(10));

        // The second response follows a whole turn at the new time.
        for (var turn = 0; turn < 2; turn++)
        {
            var described = service.Outlets.Queues.Of(definition).CallAsync(new DescribeQueue(IsUse: false));
            await Eventually.Holds(() => described.IsCompleted || host.IsStopped);
        }

        Assert.False(host.IsRetired);
        fault.Stop();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_rejoins_denies_no_permission_and_serves_its_queue_again()
    {
        await using var cluster = await AmqpCluster.StartAsync(3);
        await using var first = await cluster.ConnectAsync();
        var name = await (await first.CreateChannelAsync()).DurableAsync();
        var definition = cluster.QueuesOf().Topology.State.Queues[new("/", name)];
        var leader = cluster.QueuesOf().Outlets.Queues.Locate(definition);
        await using var near = await cluster.ConnectAsync(leader - 1);
        await using var far = await cluster.ConnectAsync(leader % 3);
        var (channel, service) = (await far.ConfirmingAsync(), cluster.QueuesOf(leader - 1));
        await channel.SendAsync(name, "before");
        var user = new Caller(new(Caller.Anonymous, System.Net.IPAddress.Loopback), service.Context.Node.Gateway!, "test");
        await using var session = await service.OpenAsync(user, "/");
        var receiver = await session.OpenReceiverAsync(name);
        var (held, _) = await receiver.GetAsync(isAutoAck: false);

        // The paused leader cannot store this acknowledgement, and keeps trying after it has rejoined.
        var fault = cluster.Kafka.Faults.Pause(leader);
        _ = receiver.SettleAsync(held, Settlement.Acknowledge);
        await channel.SendAsync(name, "during");
        await using var hubUser = service.Context.CreateCaller(user.Identity, null);
        var failing = RepeatUntilFailureAsync(() => session.Permissions.DemandQueue(AclOperation.Read, definition.Name));
        var failingTopic = RepeatUntilFailureAsync(() => hubUser.Demand(AclOperation.Write, AclResourceType.Topic, "hub"));
        fault.Stop();
        Assert.Equal(QueueError.Unavailable, Assert.IsType<QueueException>(await failing).Kind);
        Assert.Equal(503, Assert.IsType<ServiceException>(await failingTopic).Status);

        await Eventually.Holds(async () =>
        {
            await cluster.Kafka.Admin.Partitions.ElectLeadersAsync([new(definition.Topic!, 0)]);
            return service.Outlets.Queues.Locate(definition) == leader;
        });
        await channel.SendAsync(name, "after");
        Assert.EndsWith("during after", await channel.DrainAsync(name));
    }

    [Fact]
    public async Task A_delayed_message_that_reaches_its_next_level_late_is_still_on_time()
    {
        const int level = 21;
        await using var cluster = await AmqpCluster.StartAsync();
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var exchange = await channel.ExchangeAsync("x-delayed-message", ("x-delayed-type", "fanout"));
        var due = await channel.DurableAsync();
        await channel.QueueBindAsync(due, exchange, "");
        await channel.SendAsync("", "fresh", new() { Headers = Table(("x-delay", 1 << level)) }, exchange);

        // An outage has used up all but a minute of this message's 35 minutes.
        var queues = cluster.QueuesOf();
        var late = new QueueMessage(exchange, "", new() { Headers = FieldTable.Of(("x-delay", 1L << level)) }, "late"u8.ToArray())
        {
            Schedule = new("/", exchange, queues.Shared.NowMs + 60_000, 1 << level),
        };
        await queues.Outlets.Queues.OfDelayLevel(level).CallAsync(new PublishMessages { Messages = [late] });

        await AdvanceAsync(TimeSpan.FromMilliseconds(late.Schedule.DueMs - queues.Shared.NowMs - 20_000));
        Assert.Null(await channel.GetAsync(due));
        await AdvanceAsync(TimeSpan.FromSeconds(23));
        var delivered = await channel.GetAsync(due);
        Assert.Equal(("late", -1L << level), (delivered?.Text, delivered?.Properties.Headers!["x-delay"]));
        Assert.Null(await channel.GetAsync(due));

        async Task AdvanceAsync(TimeSpan time)
        {
            cluster.Kafka.Advance(time);
            await cluster.Kafka.SettleAsync();
        }
    }

    private static Task<Exception?> RepeatUntilFailureAsync(Action action) => Task.Factory.StartNew(
        () =>
        {
            Exception? error = null;
            SpinWait.SpinUntil(() => (error = Record.Exception(action)) is not null, Eventually.Deadline);
            return error;
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}

[Collection(nameof(AmqpClusters))]
public sealed class PeerFailureTests(AmqpClusters clusters)
{
    [Fact]
    public async Task A_probe_finds_a_requester_although_the_link_to_its_node_fails()
    {
        await using var requester = await clusters.Three.ConnectAsync(0);
        await using var responder = await clusters.Three.ConnectAsync(2);
        var (far, near) = (clusters.Three.QueuesOf(0), clusters.Three.QueuesOf(2));
        using var release = new ManualResetEventSlim();
        var isStalled = false;

        // The reply stalls the link, so that the probe is still in flight when the link fails.
        var address = far.Outlets.Replies.Open(_ =>
        {
            Volatile.Write(ref isStalled, true);
            release.Wait(Eventually.Deadline);
        });
        _ = near.Peers.CallAsync(1, new DeliverReply(address) { Messages = [new("", address, MessageProperties.None, default)] });
        await Eventually.Holds(() => Volatile.Read(ref isStalled));
        var probe = near.Outlets.Replies.ExistsAsync(address);
        near.Peers.CloseLost([2, 3]);

        var exists = await probe;
        release.Set();
        Assert.True(exists);
    }

    [Fact]
    public async Task A_queue_that_fails_directly_after_opening_is_retried_with_a_growing_backoff()
    {
        const int attempts = 9;
        await using var connection = await clusters.Single.ConnectAsync();
        var name = await (await connection.CreateChannelAsync()).TransientAsync();
        var service = clusters.Single.QueuesOf();
        var (count, lastOpened) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var failing = new PeerNetwork(service.Context, NullLogger.Instance, (port, request) =>
        {
            ThreadPool.QueueUserWorkItem(state =>
            {
                port.Send(new QueueOpened());
                _ = Interlocked.Increment(ref count) == attempts && lastOpened.TrySetResult();
                port.Send(new ChannelEnded("it has failed"));
            });
            return null;
        });
        var client = new QueueClients(service.Context, service.Topology, failing).Of(service.Topology.State.Queues[new("/", name)]);
        var started = service.Context.Time.GetTimestamp();

        client.Call(new DescribeQueue(IsUse: false), static (_, _) => { });
        await lastOpened.Task.WaitAsync(Eventually.Deadline);

        // The delays are 2, 4, 8, 16, 32, 64, 100 and 100 ms, and would be 16 ms in all if each opening reset them.
        var elapsed = service.Context.Time.GetElapsedTime(started);
        client.Close(isStopping: false);
        Assert.True(elapsed.TotalMilliseconds > 250, $"{attempts} attempts took {elapsed}");
    }
}

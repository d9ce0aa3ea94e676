using ActorBroker.Amqp.Tests.Bridge;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Services;
using ActorBroker.Queues.Peers;
using ActorBroker.Queues.StreamQueues;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Protocol;

[Trait("Category", "Slow")]
public sealed class QueuePositionTests
{
    private static readonly string[] Later = ["u", "v", "w", "x", "y", "z"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_feed_continues_where_its_topic_diverges(bool bindsAfterLostRecords)
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Topic("t"));
        await using var before = await cluster.ConnectAsync();
        var channel = await before.CreateChannelAsync();
        var queue = await channel.DurableAsync();
        await ProduceAsync(cluster, bindsAfterLostRecords ? ["a", "b", "c"] : []);
        await channel.QueueBindAsync(queue, "amq.kafka.t", "#");
        await ProduceAsync(cluster, bindsAfterLostRecords ? ["d"] : ["a", "b", "c", "d"]);
        await Eventually.Holds(async () =>
            (await cluster.Kafka.Admin.ListGroupsAsync()).FirstOrDefault(static one => one.GroupId.Contains("-feed-")) is { } group
            && await cluster.Kafka.Admin.ListGroupOffsetsAsync(group.GroupId) is [{ Offset: 4 }]);
        await channel.QueuePurgeAsync(queue);

        await TruncateAsync(cluster);

        await using var after = await cluster.ConnectAsync();
        var inbox = await (await after.CreateChannelAsync()).ConsumeAsync(queue);
        Assert.Equal(Later, (await inbox.TakeAsync(6)).Select(static one => one.Text));
    }

    [Fact]
    public async Task A_blocked_feed_does_not_carry_its_position_into_a_recreated_topic()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Topic("t"));
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = await channel.DurableAsync(("x-max-length", 1), ("x-overflow", "reject-publish"));
        await channel.QueueBindAsync(queue, "amq.kafka.t", "#");
        await ProduceAsync(cluster, ["a", "b"]);
        await Eventually.Holds(() => cluster.Kafka.Nodes[0].ServiceProblems.Any(static text => text.Contains("is stuck")));

        (await cluster.Kafka.Admin.DeleteTopicsAsync(["t"]))[0].ThrowIfFailed();
        (await cluster.Kafka.Admin.CreateTopicsAsync([new NewTopic("t", 1)]))[0].ThrowIfFailed();
        await ProduceAsync(cluster, Later);

        var received = await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(8);
        Assert.Equal(["a", "b", .. Later], received.Select(static one => one.Text));
    }

    [Fact]
    public async Task A_restored_stream_consumer_continues_where_the_log_diverges()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Topic("t"));
        await ProduceAsync(cluster, ["a", "b", "c", "d"]);
        using var first = ((IQueueGateway)cluster.Kafka.Nodes[0].Gateway).OpenLog("t")!;
        var request = new SubscribeConsumer(default, new() { Start = new(4) { Resumes = first.PositionAt(4) } }, 100, 1 << 20);

        await TruncateAsync(cluster);

        using var second = ((IQueueGateway)cluster.Kafka.Nodes[0].Gateway).OpenLog("t")!;
        Assert.Equal(Later.Length, new StreamCursor(second, "", null!, request).Take().Notes.Count);
    }

    [Fact]
    public async Task A_queues_progress_in_lost_records_is_discarded_although_the_log_was_refilled()
    {
        await using var cluster = await AmqpCluster.StartAsync(1, static options => options.Topic("t"));
        foreach (var value in (string[])["a", "b", "c", "d", "e"])
        {
            await ProduceAsync(cluster, [value]);
        }

        using var first = ((IQueueGateway)cluster.Kafka.Nodes[0].Gateway).OpenLog("t")!;
        await first.ResetProgressAsync(0);
        await first.ReadProgressAsync();
        await first.WriteProgressAsync(new(0, 4, [new(1, 4, IsFinished: true, 1)]));

        await TruncateAsync(cluster);

        using var second = ((IQueueGateway)cluster.Kafka.Nodes[0].Gateway).OpenLog("t")!;
        var progress = (await second.ReadProgressAsync())!;
        Assert.Equal([new(1, 1, IsFinished: true, 1)], progress.Ranges);
        Assert.Equal(new(new("t", 0), LogBreakKind.Truncated, 5, 2), progress.Break);
    }

    [Fact]
    public async Task The_first_list_after_a_restart_has_a_healthy_queues_count()
    {
        await using var cluster = await AmqpCluster.StartAsync();
        await using var before = await cluster.ConnectAsync();
        var channel = await before.ConfirmingAsync();
        await channel.FillAsync(await channel.DurableAsync(), 3);

        await cluster.Kafka.Nodes[0].KillAsync();
        await cluster.Kafka.Nodes[0].StartAsync();
        await using var after = await cluster.ConnectAsync();

        Assert.Equal(3, Assert.Single(await cluster.QueuesOf().ListStatsAsync()).Value.Ready);
    }

    [Fact]
    public async Task A_leader_without_a_high_watermark_neither_counts_nor_deletes()
    {
        await using var cluster = await AmqpCluster.StartAsync(3, static options => options
            .Config("replica.high.watermark.checkpoint.interval.ms", "3600000").Config("queues.request-timeout", "3s"));
        var kafka = cluster.Kafka;

        // The first declaration loads the service and creates its topic, which can exceed that timeout on a busy machine.
        await Eventually.Holds(async () => await Record.ExceptionAsync(async () =>
        {
            await using var first = await cluster.ConnectAsync(2);
            await (await first.ConfirmingAsync()).DurableAsync();
        }) is null);
        await using var connection = await cluster.ConnectAsync(2);
        var channel = await connection.ConfirmingAsync();
        var name = await channel.DurableAsync();
        var queue = cluster.QueuesOf(2).Topology.State.Queues[new("/", name)];
        await kafka.Admin.Partitions.ReassignAsync(new Dictionary<TopicPartition, IReadOnlyList<int>?> { [new(queue.Topic!, 0)] = [1, 2] });
        await Eventually.Holds(async () =>
        {
            await kafka.Admin.Partitions.ElectLeadersAsync([new(queue.Topic!, 0)]);
            return kafka.Nodes[2].Image!.FindTopic(queue.Topic!)!.Partitions[0] is { Replicas.Length: 2, Leader.Value: 1 };
        });
        await channel.FillAsync(name, 5);

        await Task.WhenAll(kafka.Nodes[0].KillAsync(), kafka.Nodes[1].KillAsync());
        await kafka.Nodes[0].StartAsync();
        await Eventually.Holds(() => ((IQueueGateway)kafka.Nodes[0].Gateway).Inspect(queue.Topic!) is (true, true));
        await using var near = await cluster.ConnectAsync();

        var deletion = cluster.QueuesOf().Outlets.Queues.Of(queue).CallAsync(new RetireQueue(IfUnused: false, IfEmpty: true));
        Assert.Contains("unavailable", (await Record.ExceptionAsync(() => deletion))?.Message);
        Assert.DoesNotContain(queue.Id, await cluster.QueuesOf().ListStatsAsync());

        await kafka.Nodes[1].StartAsync();
        await Eventually.Holds(async () => (await cluster.QueuesOf().ListStatsAsync()).GetValueOrDefault(queue.Id)?.Ready == 5);
    }

    private static async Task TruncateAsync(AmqpCluster cluster)
    {
        await cluster.Kafka.Nodes[0].KillAsync();
        Assert.True(cluster.Kafka.Nodes[0].LoseUnsyncedTail("t") > 0);
        await cluster.Kafka.Nodes[0].StartAsync();
        await ProduceAsync(cluster, Later);
    }

    private static Task ProduceAsync(AmqpCluster cluster, string[] values) =>
        BridgeTest.ProduceAsync(cluster.Kafka, "t", [.. values.Select(static value => ("k", value))]);
}

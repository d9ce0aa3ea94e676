using ActorBroker.Amqp.Wire;
using ActorBroker.Client;
using ActorBroker.Queues.Messages;
using RabbitMQ.Client;
using static ActorBroker.Amqp.Tests.Protocol.ClientCalls;

namespace ActorBroker.Amqp.Tests.Protocol;

[Collection(nameof(AmqpClusters))]
public sealed class AmqpConsumeTests(AmqpClusters clusters) : IAsyncLifetime
{
    private IConnection connection = null!;
    private IChannel channel = null!;

    public async Task InitializeAsync() => channel = await (connection = await clusters.Single.ConnectAsync()).CreateChannelAsync();

    public Task DisposeAsync() => connection.DisposeAsync().AsTask();

    [Theory]
    [InlineData("classic", "0 1 2", null)]
    [InlineData("quorum", "1 0 2", 1L)]
    public async Task Requeued_messages_are_flagged_and_ordered_by_the_queue_type(string type, string order, long? deliveryCount)
    {
        var queue = await channel.DurableAsync(("x-queue-type", type));
        await channel.FillAsync(queue, 3);
        var (first, second) = (await channel.GetAsync(queue, false), await channel.GetAsync(queue, false));

        await channel.BasicRejectAsync(second!.Tag, true);
        await channel.BasicNackAsync(first!.Tag, false, true);
        var again = await (await channel.ConsumeAsync(queue)).TakeAsync(3);

        Assert.Equal(order, string.Join(' ', again.Select(static one => one.Text)));
        Assert.Equal([true, true, false], again.Select(static one => one.IsRedelivered));
        Assert.Equal(deliveryCount, again[0].Properties.Headers?["x-delivery-count"]);
    }

    [Fact]
    public async Task Prefetch_limits_a_consumer_whose_messages_return_when_the_channel_closes_and_not_when_it_is_canceled()
    {
        var queue = await channel.DurableAsync();
        await channel.FillAsync(queue, 8);
        await channel.BasicQosAsync(0, 3, false);
        var inbox = await channel.ConsumeAsync(queue);

        await channel.BasicAckAsync((await inbox.TakeAsync(3))[1].Tag, multiple: true);
        var next = await inbox.TakeAsync(2);
        await channel.BasicCancelAsync(inbox.Tag);
        Assert.Equal(3u, await channel.QueuePurgeAsync(queue));
        await channel.BasicAckAsync(next[0].Tag, multiple: false);
        await channel.CloseAsync();

        Assert.Equal("2 4", await (await connection.CreateChannelAsync()).DrainAsync(queue));
    }

    [Fact]
    public async Task A_global_prefetch_is_shared_and_can_change_while_consumers_run()
    {
        var (one, other) = (await channel.TransientAsync(), await channel.TransientAsync());
        await channel.FillAsync(other, 5);
        await channel.BasicQosAsync(0, 2, true);
        var idle = await channel.ConsumeAsync(one);
        var busy = await channel.ConsumeAsync(other);
        await busy.TakeAsync(2);

        // The idle consumer's credit has been withdrawn.
        await channel.FillAsync(one, 1);
        Assert.Equal((1u, 3u), (await channel.MessageCountAsync(one), await channel.MessageCountAsync(other)));
        await channel.BasicCancelAsync(busy.Tag);
        await channel.BasicQosAsync(0, 3, true);

        Assert.Equal(3UL, (await idle.NextAsync()).Tag);
    }

    [Fact]
    public async Task Celery_can_raise_the_prefetch_of_a_running_consumer()
    {
        var factory = clusters.Single.CreateFactory();
        factory.ClientProperties["product"] = "py-amqp";
        await using var celery = await factory.CreateConnectionAsync();
        var (worker, queue) = (await celery.CreateChannelAsync(), await channel.TransientAsync());
        await channel.FillAsync(queue, 3);
        await worker.BasicQosAsync(0, 1, false);
        var inbox = await worker.ConsumeAsync(queue);
        await inbox.NextAsync();

        await worker.BasicQosAsync(0, 2, false);

        Assert.Equal(("1", 1u), ((await inbox.NextAsync()).Text, await worker.MessageCountAsync(queue)));
    }

    [Fact]
    public async Task A_message_that_is_published_again_with_its_history_is_not_a_cycle()
    {
        var work = await channel.TransientAsync();
        var second = await channel.DurableAsync([.. DeadLettersTo(work), ("x-message-ttl", 0)]);
        var first = await channel.DurableAsync([.. DeadLettersTo(second), ("x-message-ttl", 0)]);
        var inbox = await channel.ConsumeAsync(work);
        await channel.SendAsync(first, "attempt");

        await channel.SendAsync(first, "retry", new((await inbox.NextAsync()).Properties));

        var deaths = ((List<object?>)(await inbox.NextAsync()).Properties.Headers!["x-death"]!).Cast<IDictionary<string, object?>>();
        Assert.Equal([(second, 1L), (first, 1L)], deaths.Select(static death => (TextOf(death["queue"]), (long)death["count"]!)));
    }

    [Fact]
    public async Task An_auto_delete_queue_dead_letters_what_its_last_consumer_has_rejected()
    {
        const int count = 20;
        var dead = await channel.TransientAsync();
        for (var index = 0; index < count; index++)
        {
            string queue = await channel.QueueDeclareAsync("", false, false, autoDelete: true, Table(DeadLettersTo(dead)));
            using var raw = await RawAmqpClient.OpenAsync(clusters.Single);
            raw.Publish(queue, [1]);
            raw.Consume(queue, autoAck: false);
            await raw.ExpectAsync(MethodId.BasicConsumeOk, MethodId.BasicDeliver);
            raw.Output.Method(1, MethodId.BasicReject).UInt64(1).Flag(false).End();
            raw.Output.Method(1, MethodId.ChannelClose).UInt16(200).ShortString("").UInt32(0).End();
            await raw.ExpectAsync(MethodId.ChannelCloseOk);
        }

        await (await channel.ConsumeAsync(dead)).TakeAsync(count);
        Assert.Equal(0u, await channel.MessageCountAsync(dead));
    }

    [Fact]
    public async Task A_quorum_queue_has_a_default_prefetch_and_a_delivery_limit()
    {
        var (backlog, dead) = (await channel.DurableAsync(Quorum), await channel.TransientAsync());
        var poison = await channel.DurableAsync(Quorum, ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", dead));
        await channel.FillAsync(backlog, 2005);
        await channel.FillAsync(poison, 1);

        await (await channel.ConsumeAsync(backlog)).TakeAsync(2000);
        var inbox = await channel.ConsumeAsync(poison);
        for (var delivery = 0; delivery < 21; delivery++)
        {
            await channel.BasicRejectAsync((await inbox.NextAsync()).Tag, requeue: true);
        }

        Assert.Equal(
            "delivery_limit", TextOf((await (await channel.ConsumeAsync(dead)).NextAsync()).Properties.Headers!["x-first-death-reason"]));
        Assert.Equal(5u, await channel.MessageCountAsync(backlog));
    }

    [Theory]
    [InlineData("rejected")]
    [InlineData("expired")]
    [InlineData("maxlen")]
    public async Task A_dead_letter_has_its_history(string reason)
    {
        var dead = await channel.TransientAsync();
        var queue = await channel.DurableAsync(("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", dead), ("x-max-length", 1));

        await channel.SendAsync(queue, "m", new() { Expiration = reason == "expired" ? "1" : null });
        await (reason switch
        {
            "rejected" => channel.BasicRejectAsync((await channel.GetAsync(queue, false))!.Tag, requeue: false).AsTask(),
            "maxlen" => channel.SendAsync(queue, "newer"),
            _ => Task.CompletedTask,
        });

        var letter = await (await channel.ConsumeAsync(dead)).NextAsync();
        var death = (IDictionary<string, object?>)Assert.Single((List<object?>)letter.Properties.Headers!["x-death"]!)!;
        Assert.Equal(("m", reason, queue, 1L), (letter.Text, TextOf(death["reason"]), TextOf(death["queue"]), death["count"]));
        Assert.Null(letter.Properties.Expiration);
    }

    [Fact]
    public async Task Priorities_order_messages_and_consumers()
    {
        var queue = await channel.DurableAsync(("x-max-priority", 5));
        foreach (var priority in new byte[] { 0, 5, 9, 3 })
        {
            await channel.SendAsync(queue, $"{priority}", new() { Priority = priority });
        }

        Assert.Equal("5 9 3 0", await channel.DrainAsync(queue));
        await channel.BasicQosAsync(0, 2, false);
        var (low, high) = (await channel.ConsumeAsync(queue), await channel.ConsumeAsync(queue, false, ("x-priority", 1)));
        await channel.FillAsync(queue, 3);
        Assert.Equal(("0", "1", "2"), ((await high.NextAsync()).Text, (await high.NextAsync()).Text, (await low.NextAsync()).Text));
    }

    [Fact]
    public async Task The_next_consumer_takes_over_from_a_single_active_one_and_the_last_deletes_the_queue()
    {
        string queue = await channel.QueueDeclareAsync("", false, false, autoDelete: true, Table(("x-single-active-consumer", true)));
        var (first, second) = (await channel.ConsumeAsync(queue, true), await channel.ConsumeAsync(queue, true));

        await channel.FillAsync(queue, 3);
        await first.TakeAsync(3);
        await channel.BasicCancelAsync(first.Tag);
        await channel.SendAsync(queue, "next");
        Assert.Equal("next", (await second.NextAsync()).Text);
        await channel.BasicCancelAsync(second.Tag);

        Assert.Equal(404, (await channel.FailureOfAsync(() => channel.QueueDeclarePassiveAsync(queue))).ReplyCode);
    }

    [Fact]
    public async Task A_consumer_on_another_node_is_notified_when_its_queue_is_deleted()
    {
        await using var consumer = await clusters.Three.ConnectAsync(1);
        await using var deleter = await clusters.Three.ConnectAsync(2);
        var remote = await consumer.CreateChannelAsync();
        var queue = await remote.DurableAsync();
        await remote.FillAsync(queue, 1);
        var inbox = await remote.ConsumeAsync(queue);
        var held = await inbox.NextAsync();

        await (await deleter.CreateChannelAsync()).QueueDeleteAsync(queue);

        await inbox.Canceled.Task.WaitAsync(Eventually.Deadline);
        await remote.BasicAckAsync(held.Tag, false);
        await remote.CloseAsync();
        Assert.Equal(200, remote.CloseReason!.ReplyCode);
    }

    [Fact]
    public async Task A_consumer_that_stops_reading_holds_a_bounded_share_and_stalls_no_other()
    {
        const int count = 400;
        var queue = await channel.TransientAsync();
        using var stalled = await RawAmqpClient.OpenAsync(clusters.Single);
        stalled.Consume(queue, autoAck: false);
        await stalled.ExpectAsync(MethodId.BasicConsumeOk);

        var body = new byte[100_000];
        for (var index = 0; index < count; index++)
        {
            await channel.BasicPublishAsync("", queue, body);
        }

        // The socket's buffers take a few megabytes.
        var inbox = await channel.ConsumeAsync(queue, autoAck: true);
        Assert.DoesNotContain(await inbox.TakeAsync(count / 2), static one => one.IsRedelivered);
        stalled.Dispose();
        Assert.Contains(await inbox.TakeAsync(count / 2), static one => one.IsRedelivered);
    }

    [Fact]
    public async Task Recover_redelivers_and_an_acknowledgement_before_a_dropped_socket_counts()
    {
        var queue = await channel.DurableAsync();
        await channel.FillAsync(queue, 2);
        using (var raw = await RawAmqpClient.OpenAsync(clusters.Single))
        {
            raw.Consume(queue, autoAck: false);
            await raw.ExpectAsync(MethodId.BasicConsumeOk, MethodId.BasicDeliver, MethodId.BasicDeliver);
            raw.Output.Method(1, MethodId.BasicRecover).Flag(true).End();
            await raw.ExpectAsync(MethodId.BasicRecoverOk, MethodId.BasicDeliver, MethodId.BasicDeliver);
            raw.Output.Method(1, MethodId.BasicAck).UInt64(3).Flag(false).End();
            await raw.FlushAsync();
        }

        await Eventually.Holds(async () => await channel.ConsumerCountAsync(queue) == 0);
        Assert.Equal("1", await channel.DrainAsync(queue));
    }

    [Fact]
    public async Task Headers_of_a_Kafka_record_that_AMQP_cannot_carry_are_omitted_and_counted()
    {
        var queue = await channel.DurableAsync();
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Single.Kafka.BootstrapServers });
        await producer.ProduceAsync(new ProducerRecord($"queue.{queue}", null, "body")
        {
            Headers = [new("large", new byte[5000]), new(new string('n', 256), "v"u8.ToArray()), new("small", "v"u8.ToArray())],
        });
        using var raw = await RawAmqpClient.OpenAsync(clusters.Single, frameBytes: 4096);

        raw.Consume(queue, autoAck: true);
        await raw.ExpectAsync(MethodId.BasicConsumeOk, MethodId.BasicDeliver);

        var headers = PropertiesCodec.Decode((await raw.ReadAsync())!.Payload.AsSpan(12), MessageProperties.None).Headers!;
        Assert.Equal([new("small", "v"), new("x-omitted-headers", 2)], headers.Fields);
        Assert.Equal("body"u8.ToArray(), (await raw.ReadAsync())!.Payload);
    }
}

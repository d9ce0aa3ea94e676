using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using static ActorBroker.Amqp.Tests.Protocol.ClientCalls;

namespace ActorBroker.Amqp.Tests.Protocol;

/// <summary>A node with tiny limits, whose clock the tests advance.</summary>
public sealed class LimitedNode : IAsyncLifetime
{
    public AmqpCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync() => Cluster = await AmqpCluster.StartAsync(1, static options => options
        .Config("amqp.max-connections", "5").Config("amqp.max-consumers", "2").Config("amqp.max-unconfirmed-size", "8192")
        .Config("amqp.max-channels", "100").Config("amqp.heartbeat", "7s")
        .Config("queues.max-message-size", "8192").Config("queues.max-transient-memory", "8192").Config("queues.max-transient-disk", "0"));

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
}

public sealed class AmqpLimitTests(LimitedNode node) : IClassFixture<LimitedNode>
{
    private readonly AmqpCluster cluster = node.Cluster;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Connections_and_consumers_are_limited()
    {
        await using var connection = await cluster.ConnectAsync();
        Assert.Equal((100, TimeSpan.FromSeconds(7)), (connection.ChannelMax, connection.Heartbeat));
        var others = await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => RawAmqpClient.DialAsync(cluster.Kafka.AmqpAddress.Port)));
        var rejections = Array.ConvertAll(others, static other => other.ExpectCloseAsync());
        Assert.Equal(530, (await await Task.WhenAny(rejections)).Code);
        Array.ForEach(others, static other => other.Dispose());

        var channel = await connection.CreateChannelAsync();
        string queue = await channel.QueueDeclareAsync();
        await channel.ConsumeAsync(queue);
        await channel.ConsumeAsync(queue);
        Assert.Contains("amqp.max-consumers", (await channel.FailureOfAsync(() => channel.ConsumeAsync(queue))).ReplyText);
    }

    [Fact]
    public async Task A_compressed_Kafka_record_cannot_exceed_the_size_of_a_message()
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = await channel.DurableAsync();
        await using var producer = new Client.KafkaProducer(new Client.ProducerOptions
        {
            BootstrapServers = cluster.Kafka.BootstrapServers, Compression = Records.CompressionCodec.Gzip, MaxRequestBytes = 8 << 20,
        });

        var error = await Assert.ThrowsAnyAsync<Client.KafkaException>(
            () => producer.ProduceAsync(new Client.ProducerRecord($"queue.{queue}", null, new string('x', 3 << 20))));
        await producer.ProduceAsync(new Client.ProducerRecord($"queue.{queue}", null, "small"));

        Assert.Contains("max.decompressed.message.bytes", error.Message);
        Assert.Equal("small", await channel.DrainAsync(queue));
    }

    [Fact]
    public async Task Dead_letters_reach_a_consumer_while_they_fill_the_transient_memory()
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var dead = await channel.TransientAsync();
        var source = await channel.TransientAsync([.. DeadLettersTo(dead), ("x-message-ttl", 0)]);
        var inbox = await channel.ConsumeAsync(dead, autoAck: true);

        await channel.SendAsync(source, new string('x', 8100));

        Assert.Equal(8100, (await inbox.NextAsync()).Text.Length);
    }

    [Fact]
    public async Task A_queue_that_expires_with_its_messages_dead_letters_them_first()
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var due = await channel.DurableAsync();
        var delay = await channel.DurableAsync([.. DeadLettersTo(due), ("x-message-ttl", 600_000), ("x-expires", 610_000)]);
        await channel.SendAsync(delay, "delayed");

        cluster.Kafka.Advance(TimeSpan.FromMinutes(11));

        await Eventually.Holds(() => !cluster.QueuesOf().Topology.State.Queues.ContainsKey(new("/", delay)));
        Assert.Equal("delayed", await channel.DrainAsync(due));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_publisher_is_blocked_while_its_queue_cannot_store_and_loses_nothing()
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = await channel.TransientAsync();
        using var publisher = await RawAmqpClient.OpenAsync(cluster, heartbeat: 1);
        for (var index = 0; index < 20; index++)
        {
            publisher.Publish(queue, new byte[2000]);
        }

        await publisher.ExpectAsync(MethodId.ConnectionBlocked);

        // The publisher sends no heartbeats, and must not time out while the server is not reading.
        for (var beat = 0; beat < 8; beat++)
        {
            cluster.Kafka.Advance(TimeSpan.FromMilliseconds(500));
            Assert.Equal(AmqpFrameType.Heartbeat, (await publisher.ReadAsync())!.Type);
        }

        await (await channel.ConsumeAsync(queue, autoAck: true)).TakeAsync(20);
        await publisher.ExpectAsync(MethodId.ConnectionUnblocked);
    }

    [Fact]
    public async Task Incomplete_messages_and_transactions_are_limited()
    {
        using var client = await RawAmqpClient.OpenAsync(cluster);
        client.Output.Method(1, MethodId.TxSelect).End();
        for (var index = 0; index < 5; index++)
        {
            client.Publish("none", new byte[8000]);
        }

        await client.ExpectAsync(MethodId.TxSelectOk);
        Assert.Contains("open transactions exceed 32768 bytes", (await client.ExpectCloseAsync(MethodId.ChannelClose)).Text);
        for (ushort channel = 2; channel <= 6; channel++)
        {
            client.OpenChannel(channel);
            await client.ExpectAsync(MethodId.ChannelOpenOk);
            client.BeginPublish("none", 8000, channel);
            client.Output.Begin(AmqpFrameType.Body, channel).Bytes(new byte[7000]).End();
        }

        Assert.Equal(506, (await client.ExpectCloseAsync()).Code);
    }

    [Fact]
    public async Task Missed_heartbeats_close_a_connection_and_a_jump_of_the_clock_does_not()
    {
        using var client = await RawAmqpClient.OpenAsync(cluster, heartbeat: 2);
        cluster.Kafka.Advance(TimeSpan.FromDays(3));
        client.Named(MethodId.QueueDeclare, "").Byte(4).Table(FieldTable.Empty).End();
        await client.ExpectAsync(MethodId.QueueDeclareOk);

        for (var tick = 0; tick < 10; tick++)
        {
            cluster.Kafka.Advance(TimeSpan.FromMilliseconds(500));
        }

        while (await client.ReadAsync() is { } frame)
        {
            Assert.Equal(AmqpFrameType.Heartbeat, frame.Type);
        }
    }

    [Theory]
    [InlineData(null, 1_800_000)]
    [InlineData(60_000, 60_000)]
    public async Task An_unacknowledged_delivery_times_out(int? argument, int timeoutMs)
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = await channel.DurableAsync(argument is null ? [] : [("x-consumer-timeout", argument)]);
        await channel.FillAsync(queue, 1);
        await (await channel.ConsumeAsync(queue)).NextAsync();

        cluster.Kafka.Advance(TimeSpan.FromMilliseconds(timeoutMs + 1000));

        var reason = await channel.FailureOfAsync(static () => Task.CompletedTask);
        Assert.StartsWith(
            $"PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out. Timeout value used: {timeoutMs} ms", reason.ReplyText);
        Assert.True((await (await connection.CreateChannelAsync()).GetAsync(queue))!.IsRedelivered);
    }

    [Fact]
    public async Task A_message_expires_only_at_the_head_and_an_unused_queue_is_deleted()
    {
        await using var connection = await cluster.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var queue = await channel.DurableAsync(("x-expires", 86_400_000));
        await channel.SendAsync(queue, "long", new() { Expiration = "3600000" });
        await channel.SendAsync(queue, "short", new() { Expiration = "100" });

        cluster.Kafka.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(2u, await channel.MessageCountAsync(queue));
        Assert.Equal("long", await channel.DrainAsync(queue));
        cluster.Kafka.Advance(TimeSpan.FromDays(2));

        await Eventually.Holds(() => !cluster.QueuesOf().Topology.State.Queues.ContainsKey(new("/", queue)));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_operator_sees_a_connection_and_can_close_it()
    {
        await using var connection = await cluster.CreateFactory().CreateConnectionAsync("inspected");
        var channel = await connection.ConfirmingAsync();
        string queue = await channel.QueueDeclareAsync();
        await channel.BasicQosAsync(0, 9, false);
        var inbox = await channel.ConsumeAsync(queue);
        await channel.FillAsync(queue, 1);
        await inbox.NextAsync();

        var clients = cluster.QueuesOf().Clients;
        var client = (await clients.ListAsync()).Clients!.Single(static one => one.Properties["connection_name"] is "inspected");
        Assert.Equal($"127.0.0.1:{connection.LocalPort} -> 127.0.0.1:{connection.RemotePort}", client.Name);
        Assert.True(
            client.Channels is [{ Prefetch: 9, Unacknowledged: 1, Confirms: true, Consumers: [var consumer] }] && consumer.Queue == queue);
        var reason = await channel.FailureOfAsync(() => Task.FromResult(clients.Disconnect(new(client.Name, "maintenance"))));
        Assert.Equal((320, "CONNECTION_FORCED - maintenance"), (reason.ReplyCode, reason.ReplyText));
    }

    [Fact]
    public async Task A_stopping_node_closes_its_connections_without_canceling_their_consumers()
    {
        var stopping = await AmqpCluster.StartAsync();
        await using var connection = await stopping.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var inbox = await channel.ConsumeAsync(await channel.DurableAsync());

        var reason = await channel.FailureOfAsync(() => stopping.DisposeAsync().AsTask());

        Assert.Equal("CONNECTION_FORCED - broker forced connection closure with reason 'shutdown'", reason.ReplyText);
        Assert.False(inbox.Canceled.Task.IsCompleted);
        await Assert.ThrowsAsync<BrokerUnreachableException>(() => stopping.ConnectAsync());
    }
}

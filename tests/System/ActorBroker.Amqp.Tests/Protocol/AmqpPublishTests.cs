using ActorBroker.Amqp.Wire;
using ActorBroker.Queues.Messages;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;
using static ActorBroker.Amqp.Tests.Protocol.ClientCalls;

namespace ActorBroker.Amqp.Tests.Protocol;

[Collection(nameof(AmqpClusters))]
public sealed class AmqpPublishTests(AmqpClusters clusters)
{
    [Fact]
    public async Task Properties_header_types_and_a_large_body_survive_a_durable_queue_on_every_node()
    {
        var headers = Table(
            ("t", true), ("b", (sbyte)-1), ("B", (byte)200), ("s", (short)-2), ("u", (ushort)60_000), ("I", -3), ("i", 4_000_000_000u),
            ("l", -4L),
            ("f", 1.5f), ("d", 2.5), ("D", 1.25m), ("T", new AmqpTimestamp(5)), ("V", null), ("S", new byte[] { 0xFF, 0, 0xC3 }),
            ("A", new List<object?> { 1, true }), ("F", Table(("n", 1L))));
        var sent = new BasicProperties
        {
            ContentType = "a",
            ContentEncoding = "b",
            Headers = headers,
            Persistent = true,
            Priority = 3,
            CorrelationId = "c",
            ReplyTo = "ä",
            Expiration = "600000",
            MessageId = "e",
            Timestamp = new(6),
            Type = "f",
            UserId = "guest",
            AppId = "g",
            ClusterId = "h",
        };
        var body = string.Concat(Enumerable.Range(0, 200_000));
        await using var publisher = await clusters.Three.ConnectAsync();
        var channel = await publisher.ConfirmingAsync();
        var queue = await channel.DurableAsync();
        await channel.SendAsync(queue, body, sent);

        for (var node = 0; node < 3; node++)
        {
            await using var connection = await clusters.Three.ConnectAsync(node);
            var got = (await (await connection.CreateChannelAsync()).GetAsync(queue, autoAck: false))!;
            await connection.CloseAsync();

            Assert.Equal((body, node > 0), (got.Text, got.IsRedelivered));
            Assert.Equivalent(sent, new BasicProperties(got.Properties) { Headers = headers });
            Assert.All(headers, header => Assert.Equal(header.Value, got.Properties.Headers![header.Key]));
        }
    }

    [Fact]
    public async Task Exchanges_route_one_copy_to_each_matching_queue()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var fallback = await channel.ExchangeAsync("fanout");
        var (topic, headers) =
            (await channel.ExchangeAsync("topic", ("alternate-exchange", fallback)), await channel.ExchangeAsync("headers"));
        var (words, tagged, rest) = (await channel.TransientAsync(), await channel.TransientAsync(), await channel.TransientAsync());
        await channel.QueueBindAsync(words, topic, "a.#");
        await channel.QueueBindAsync(words, topic, "*.b");
        await channel.ExchangeBindAsync(headers, topic, "h");
        await channel.QueueBindAsync(tagged, headers, "", Table(("x-match", "any"), ("k", 1)));
        await channel.QueueBindAsync(rest, fallback, "");

        foreach (var key in new[] { "a", "a.b", "h", "z" })
        {
            await channel.SendAsync(key, key, new() { Headers = Table(("k", 1L)) }, topic);
        }

        await channel.ExchangeUnbindAsync(headers, topic, "h");
        await channel.QueueUnbindAsync(words, topic, "a.#");
        await channel.SendAsync("h", "h", exchange: topic);
        await channel.SendAsync("a", "a", exchange: topic);

        Assert.Equal(
            ("a a.b", "h", "z h a"), (await channel.DrainAsync(words), await channel.DrainAsync(tagged), await channel.DrainAsync(rest)));
    }

    [Fact]
    public async Task CC_and_BCC_add_routing_keys_and_BCC_is_removed()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var (copy, blind) = (await channel.TransientAsync(), await channel.DurableAsync());

        await channel.SendAsync("none", "m", new() { Headers = Table(("CC", new[] { copy }), ("BCC", new[] { blind })) });

        Assert.Equal(["CC"], (await channel.GetAsync(copy))!.Properties.Headers!.Keys);
        Assert.Equal(["CC"], (await channel.GetAsync(blind))!.Properties.Headers!.Keys);
    }

    [Fact]
    public async Task An_unroutable_message_is_returned_and_a_full_queue_nacks()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.ConfirmingAsync();
        var queue = await channel.DurableAsync(("x-max-length", 1), ("x-overflow", "reject-publish"));
        await channel.SendAsync(queue, "first");

        var returned =
            await Assert.ThrowsAnyAsync<PublishException>(() => channel.BasicPublishAsync("", "none", true, new byte[1]).AsTask());
        var nacked = await Assert.ThrowsAnyAsync<PublishException>(() => channel.SendAsync(queue, "second"));

        Assert.Equal(
            (true, 2UL, false, 3UL), (returned.IsReturn, returned.PublishSequenceNumber, nacked.IsReturn, nacked.PublishSequenceNumber));
        Assert.Equal("first", await channel.DrainAsync(queue));
    }

    [Fact]
    public async Task A_transient_queue_that_a_crash_has_left_behind_fails_no_publish()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var (channel, service) = (await connection.ConfirmingAsync(), clusters.Single.QueuesOf());
        var (live, lost) = (await channel.TransientAsync(), AmqpCluster.UniqueName());
        var definition = service.Topology.State.Queues[new("/", live)];
        await service.Topology.ChangeAsync(
            new(definition with { Name = new("/", lost), Id = Guid.NewGuid(), Home = new(service.Home.Node, Guid.NewGuid()) }));

        await channel.SendAsync(lost, "m", new() { Headers = Table(("CC", new[] { live })) });

        Assert.Equal("m", await channel.DrainAsync(live));
    }

    [Fact]
    public async Task Confirms_are_batched_and_settle_each_message_once()
    {
        const int count = 3000;
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        string[] queues =
            [await channel.DurableAsync(), await channel.TransientAsync(("x-max-length", 0), ("x-overflow", "reject-publish"))];
        using var raw = await RawAmqpClient.OpenAsync(clusters.Single);
        raw.Output.Method(1, MethodId.ConfirmSelect).Flag(true).End();
        var open = new SortedSet<ulong>(Enumerable.Range(1, count).Select(static sequence => (ulong)sequence));
        open.ToList().ForEach(sequence => raw.Publish(queues[sequence % 100 == 0 ? 1 : 0], [1]));

        var (frames, nacked) = (0, new SortedSet<ulong>());
        var overtaking = 0;
        for (; open.Count > 0; frames++)
        {
            var frame = (await raw.ReadAsync())!;
            var fields = frame.Fields;
            var (tag, isMultiple) = (fields.ReadUInt64(), fields.ReadByte() == 1);
            Assert.Contains(tag, open);
            overtaking += !isMultiple && tag > open.Min ? 1 : 0;
            var settled = open.GetViewBetween(isMultiple ? 0 : tag, tag);
            Assert.All(settled, sequence => Assert.Equal(sequence % 100 == 0 ? MethodId.BasicNack : MethodId.BasicAck, frame.Method));

            // Go's client applies a cumulative ack to every number from the first open one.
            Assert.Empty(nacked.GetViewBetween(settled.Min, tag));
            nacked.UnionWith(frame.Method == MethodId.BasicNack ? [tag] : []);
            settled.Clear();
        }

        // A confirm that overtakes a message of the other queue cannot be cumulative.
        Assert.InRange(frames, 31, overtaking + (count / 10));
        Assert.Equal(2970u, await channel.MessageCountAsync(queues[0]));
    }

    [Fact]
    public async Task Pipelined_methods_and_publishes_keep_their_order_and_survive_a_dropped_socket()
    {
        var queue = AmqpCluster.UniqueName();
        await using var connection = await clusters.Three.ConnectAsync(1);
        using (var raw = await RawAmqpClient.OpenAsync(clusters.Three))
        {
            // Durable and no-wait. The empty names mean this queue, and the binding gets its name as the key.
            raw.Named(MethodId.QueueDeclare, queue).Byte(2 | 16).Table(FieldTable.Empty).End();
            raw.Named(MethodId.QueueBind, "").ShortString("amq.direct").ShortString("").Flag(true).Table(FieldTable.Empty).End();
            raw.Publish(queue, "purged"u8.ToArray());
            raw.Named(MethodId.QueuePurge, "").Flag(true).End();
            raw.Publish(queue, "kept"u8.ToArray());
            await raw.FlushAsync();
        }

        await Eventually.Holds(() => clusters.Three.QueuesOf(1).Topology.State.BindingsTo(new("/", queue), true).Any());
        var channel = await connection.CreateChannelAsync();
        await Eventually.Holds(async () => await PeekAsync() == "kept");
        await channel.SendAsync(queue, "bound", exchange: "amq.direct");
        Assert.Equal("kept bound", await channel.DrainAsync(queue));

        async Task<string?> PeekAsync()
        {
            var queues = clusters.Three.QueuesOf(1);
            await using var session = await queues.OpenAsync(queues.Context.Self, "/");
            return (await session.PeekAsync(queue, 1)).Messages is [var first] ? RawText.Decode(first.Message.Body.Span) : null;
        }
    }

    [Fact]
    public async Task A_transaction_publishes_and_acknowledges_only_at_its_commit()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var (source, target) = (await channel.DurableAsync(), await channel.DurableAsync());
        await channel.FillAsync(source, 2);
        await channel.TxSelectAsync();
        await channel.BasicQosAsync(0, 1, false);
        var inbox = await channel.ConsumeAsync(source);
        var first = await inbox.NextAsync();

        await channel.BasicAckAsync(first.Tag, false);
        await channel.SendAsync(target, "rolled back");
        await channel.TxRollbackAsync();
        await channel.BasicAckAsync(first.Tag, false);
        await channel.SendAsync(target, "committed");
        Assert.Equal((1u, 0u), (await channel.MessageCountAsync(source), await channel.MessageCountAsync(target)));
        await channel.TxCommitAsync();

        await channel.BasicAckAsync((await inbox.NextAsync()).Tag, false);
        await channel.CloseAsync();
        channel = await connection.CreateChannelAsync();
        Assert.Equal(("1", "committed"), (await channel.DrainAsync(source), await channel.DrainAsync(target)));
    }

    [Fact]
    public async Task A_commit_that_a_full_queue_rejects_is_partial()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var channel = await connection.CreateChannelAsync();
        var queue = await channel.TransientAsync(("x-max-length", 1), ("x-overflow", "reject-publish"));
        await channel.TxSelectAsync();
        await channel.FillAsync(queue, 2);

        var reason = await channel.FailureOfAsync(() => channel.TxCommitAsync());

        Assert.Equal("PRECONDITION_FAILED - partial tx completion", reason.ReplyText);
        Assert.Equal("0", await (await connection.CreateChannelAsync()).DrainAsync(queue));
    }

    [Fact]
    public async Task A_message_that_cannot_be_stored_closes_a_channel_without_confirms()
    {
        await using var connection = await clusters.Single.ConnectAsync();
        var (channel, confirming) = (await connection.CreateChannelAsync(), await connection.ConfirmingAsync());
        var exchange = await channel.ExchangeAsync("x-delayed-message", ("x-delayed-type", "fanout"));
        var tooLate = new BasicProperties { Headers = Table(("x-delay", long.MaxValue / 2)) };

        await Assert.ThrowsAnyAsync<PublishException>(() => confirming.SendAsync("", "m", new(tooLate), exchange));
        var reason = await channel.FailureOfAsync(() => channel.SendAsync("", "m", tooLate, exchange));

        Assert.StartsWith("PRECONDITION_FAILED - failed to store a message: the x-delay", reason.ReplyText);
    }

    [Fact]
    public async Task A_direct_reply_reaches_the_requester_from_another_node()
    {
        const string replies = "amq.rabbitmq.reply-to";
        await using var client = await clusters.Three.ConnectAsync(0);
        await using var server = await clusters.Three.ConnectAsync(2);
        var (requester, responder) = (await client.CreateChannelAsync(), await server.CreateChannelAsync());
        var queue = await responder.TransientAsync();
        var (requests, responses) = (await responder.ConsumeAsync(queue, true), await requester.ConsumeAsync(replies, true));

        await requester.SendAsync(queue, "ping", new() { ReplyTo = replies });
        var address = (await requests.NextAsync()).Properties.ReplyTo!;
        await responder.QueueDeclarePassiveAsync(replies);
        await responder.QueueDeclarePassiveAsync(address);
        await responder.SendAsync(address, "pong");

        Assert.Equal("pong", (await responses.NextAsync()).Text);
        await requester.CloseAsync();
        Assert.Equal(404, (await responder.FailureOfAsync(() => responder.QueueDeclarePassiveAsync(address))).ReplyCode);
    }
}

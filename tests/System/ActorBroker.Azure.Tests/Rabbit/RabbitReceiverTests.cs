using ActorBroker.Azure.Wire;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;
using static ActorBroker.Azure.Tests.Rabbit.TwoClients;

namespace ActorBroker.Azure.Tests.Rabbit;

[Collection(nameof(AzureClusters))]
public sealed class RabbitReceiverTests(AzureClusters clusters)
{
    private static readonly Symbol OffsetFilter = new("rabbitmq:stream-offset-spec");
    private static readonly Symbol Reason = new("x-opt-reason");

    public static TheoryData<object, long> Starts => new()
    {
        { "first", 0 }, { new Symbol("first"), 0 }, { 2UL, 2 }, { 1, 1 }, { "1h", 0 }, { DateTime.UnixEpoch, 0 }, { "next", 3 },
    };

    [Theory]
    [MemberData(nameof(Starts), DisableDiscoveryEnumeration = true)]
    public async Task A_receiver_chooses_its_start_in_a_stream(object start, long offset)
    {
        await using var clients = await OpenAsync(clusters.Single);
        var stream = await clients.DeclareAsync(("x-queue-type", "stream"));
        foreach (var body in (string[])["0", "1", "2"])
        {
            await clients.PublishAsync(stream, body);
        }

        var filters = new Map { [new Symbol("any-name")] = new DescribedValue(OffsetFilter, start) };
        var (receiver, source) = await clients.ReceiveFromAsync(
            new Attach { Source = new Source { Address = $"/queues/{stream}", FilterSet = filters } });
        await clients.PublishAsync(stream, "3");

        var message = await NextAsync(receiver);
        Assert.Equal(($"{offset}", offset), (TextOf(message), (long)message.MessageAnnotations[new Symbol("x-stream-offset")]));
        Assert.Null(message.ApplicationProperties);
        Assert.Single(source.FilterSet);
    }

    [Theory]
    [InlineData("stream", "rabbitmq:stream-offset-spec", Conditions.InvalidField, "expected first")]
    [InlineData("classic", "rabbitmq:stream-offset-spec", Conditions.InvalidField, "not a stream")]
    [InlineData("stream", "rabbitmq:stream-filter", Conditions.NotImplemented, "rabbitmq:stream-filter")]
    public async Task A_filter_that_would_have_no_effect_is_refused(string type, string name, string condition, string cause)
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync(("x-queue-type", type));

        var error = await Assert.ThrowsAsync<AmqpException>(
            () => clients.ReceiveFromAsync($"/queues/{queue}", new() { [new Symbol(name)] = "soon" }));

        Assert.Equal(condition, error.Error.Condition);
        Assert.Contains(cause, error.Message);
    }

    [Fact]
    public async Task Only_a_failed_delivery_counts()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync(("x-queue-type", "quorum"));
        await clients.PublishAsync(queue);
        var receiver = await clients.ReceiveFromAsync($"/queues/{queue}");

        receiver.Modify(await NextAsync(receiver), deliveryFailed: false);
        var second = await NextAsync(receiver);
        receiver.Modify(second, deliveryFailed: true);

        Assert.Equal((0u, false), (second.Header.DeliveryCount, second.Header.FirstAcquirer));
        Assert.Equal(1u, (await NextAsync(receiver)).Header.DeliveryCount);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Every_return_counts_against_an_explicit_delivery_limit(bool releases)
    {
        await using var clients = await OpenAsync(clusters.Single);
        var dead = await clients.DeclareAsync();
        var queue = await clients.DeclareAsync(
            ("x-queue-type", "quorum"), ("x-delivery-limit", 1), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", dead));
        await clients.PublishAsync(queue);
        var receiver = await clients.ReceiveFromAsync($"/queues/{queue}");
        Action<Message> giveBack = releases ? receiver.Release : message => receiver.Modify(message, deliveryFailed: false);

        giveBack(await NextAsync(receiver));
        giveBack(await NextAsync(receiver));

        Assert.Equal("delivery_limit"u8.ToArray(), (await clients.GetAsync(dead)).BasicProperties.Headers!["x-first-death-reason"]);
    }

    [Fact]
    public async Task The_receivers_of_direct_replies_share_their_connections_limit()
    {
        await using var clients = await OpenAsync(clusters.Single);
        List<ReceiverLink> links = [];

        for (var count = 0; count < 4; count++)
        {
            var (link, source) = await clients.ReceiveFromAsync(new Attach
            {
                SndSettleMode = SenderSettleMode.Settled,
                Source = new Source { Dynamic = true, Capabilities = [new Symbol("rabbitmq:volatile-queue")] },
            });
            links.Add(link);
            await clients.SendAsync(source.Address, Data(new string('x', 3 << 20)));
        }

        await Eventually.Holds(() => links[^1].IsClosed);
        Assert.Equal(Conditions.ResourceLimitExceeded, links[^1].Error.Condition);
        Assert.False(links[0].IsClosed);
    }

    [Fact]
    public async Task A_quorum_queue_keeps_annotations_through_a_new_leader_and_into_a_dead_letter()
    {
        await using var clients = await OpenAsync(clusters.Three);
        var dead = await clients.DeclareAsync();
        var queue = await clients.DeclareAsync(
            ("x-queue-type", "quorum"), ("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", dead));
        await clusters.Three.Amqp.MoveQueueAsync(queue, 1);
        await clients.SendAsync($"/queues/{queue}", new("x") { MessageAnnotations = new() { [Reason] = "new" } });
        var first = await clients.ReceiveFromAsync($"/queues/{queue}");
        first.SetCredit(1, autoRestore: false);

        first.Modify(await NextAsync(first), true, false, new() { [Reason] = "busy", [new Symbol("x-tries")] = new List { 1, 2 } });
        await first.CloseAsync(Eventually.Deadline, null);
        await clusters.Three.Amqp.MoveQueueAsync(queue, 2);
        var second = await clients.ReceiveFromAsync($"/queues/{queue}");
        var returned = await NextAsync(second);
        second.Modify(returned, true, undeliverableHere: true, new() { [Reason] = "invalid" });

        Assert.Equal("busy", returned.MessageAnnotations[Reason]);
        var headers = (await clients.GetAsync(dead)).BasicProperties.Headers!;
        Assert.Equal("invalid"u8.ToArray(), headers["x-opt-reason"]);
        Assert.Equal<object>([1, 2], (List<object>)headers["x-tries"]!);
    }

    [Fact]
    public async Task The_receiver_with_the_higher_priority_gets_the_messages()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        var low = await clients.ReceiveFromAsync($"/queues/{queue}");
        var (high, _) = await clients.ReceiveFromAsync(new Attach
        {
            Source = new Source { Address = $"/queues/{queue}" },
            Properties = new() { [new Symbol("rabbitmq:priority")] = 5 },
        });
        low.SetCredit(10);
        high.SetCredit(10);
        await clients.ManageAsync($"GET /queues/{queue}");

        await clients.SendAsync($"/queues/{queue}", Data("1"));
        await clients.SendAsync($"/queues/{queue}", Data("2"));

        Assert.Equal(["1", "2"], [TextOf(await NextAsync(high)), TextOf(await NextAsync(high))]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("amq.rabbitmq.reply-to")]
    public async Task A_worker_answers_a_request_of_AMQP_0_9_1(string replyQueue)
    {
        await using var client = await OpenAsync(clusters.Three, node: 0);
        await using var worker = await OpenAsync(clusters.Three, node: 1);
        var queue = await client.DeclareAsync();
        replyQueue = replyQueue is "" ? (await client.Rabbit.QueueDeclareAsync()).QueueName : replyQueue;
        var answer = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var consumer = new AsyncEventingBasicConsumer(client.Rabbit);
        consumer.ReceivedAsync += (_, delivery) => Task.FromResult(answer.TrySetResult(delivery.BasicProperties.CorrelationId));
        await client.Rabbit.BasicConsumeAsync(replyQueue, autoAck: true, consumer);

        await client.PublishAsync(queue, properties: new() { ReplyTo = replyQueue, CorrelationId = "7" });
        var request = (await NextAsync(await worker.ReceiveFromAsync($"/queues/{queue}"))).Properties;
        await worker.SendAsync(null, Data("4.20", new() { To = request.ReplyTo, CorrelationId = request.CorrelationId }));

        Assert.StartsWith("/queues/amq.", request.ReplyTo);
        Assert.Equal("7", await answer.Task.WaitAsync(Eventually.Deadline));
    }

    [Theory]
    [InlineData("rabbitmq:volatile-queue")]
    [InlineData("temporary-queue")]
    public async Task A_worker_of_AMQP_0_9_1_answers_to_a_dynamic_source_while_it_is_attached(string capability)
    {
        await using var client = await OpenAsync(clusters.Three, node: 0);
        await using var worker = await OpenAsync(clusters.Three, node: 1);
        var queue = await client.DeclareAsync();
        var (answers, source) = await client.ReceiveFromAsync(new Attach
        {
            SndSettleMode = SenderSettleMode.Settled,
            Source = new Source { Dynamic = true, Capabilities = [new Symbol(capability)] },
        });
        var properties = new Properties { ReplyTo = source.Address };
        properties.SetMessageId(Guid.NewGuid());

        await client.SendAsync($"/queues/{queue}", Data("apples?", properties));
        var request = (await worker.GetAsync(queue)).BasicProperties;
        await worker.PublishAsync(request.ReplyTo!, "4.20", new() { CorrelationId = request.MessageId });

        Assert.Equal(properties.GetMessageId(), (await NextAsync(answers)).Properties.GetCorrelationId());
        Assert.Equal(200, (await worker.ManageAsync($"GET {source.Address}")).Status);
        await answers.CloseAsync(Eventually.Deadline, null);
        await Eventually.Holds(async () => (await worker.ManageAsync($"GET {source.Address}")).Status == 404);
    }

    [Fact]
    public async Task A_dynamic_target_has_a_queue_until_it_detaches()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var (link, response) = await clients.AttachAsync(new() { Source = new Source(), Target = new Target { Dynamic = true } }, false);
        var address = ((Target)response.Target).Address;

        await ((SenderLink)link).SendAsync(Data("x"), Eventually.Deadline);

        Assert.Equal(1UL, ((Map)(await clients.ManageAsync($"GET {address}")).Body!)["message_count"]);
        await link.CloseAsync(Eventually.Deadline, null);
        Assert.Equal(404, (await clients.ManageAsync($"GET {address}")).Status);
    }
}

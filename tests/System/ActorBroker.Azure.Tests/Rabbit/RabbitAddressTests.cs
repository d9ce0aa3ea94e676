using ActorBroker.Amqp.Tests;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using Amqp;
using Amqp.Framing;
using Amqp.Types;
using RabbitMQ.Client;
using static ActorBroker.Azure.Tests.Rabbit.TwoClients;

namespace ActorBroker.Azure.Tests.Rabbit;

[Collection(nameof(AzureClusters))]
public sealed class RabbitAddressTests(AzureClusters clusters)
{
    [Theory]
    [InlineData("/queues/@", null)]
    [InlineData("/queue/@", null)]
    [InlineData("/amq/queue/@", null)]
    [InlineData("@", null)]
    [InlineData("/queue", "@")]
    [InlineData("/exchanges/amq.topic/@", "ignored")]
    [InlineData("/exchange/amq.topic/@", "ignored")]
    [InlineData("/exchange/amq.topic", "@")]
    [InlineData("/topic/@", null)]
    public async Task Both_formats_reach_a_queue(string address, string? subject)
    {
        await using var clients = await OpenAsync(clusters.Three, node: 1);
        var queue = await clients.DeclareAsync();
        await clients.Rabbit.QueueBindAsync(queue, "amq.topic", queue);

        await clients.SendAsync(address.Replace("@", queue), Data("x", new() { Subject = subject?.Replace("@", queue) }));

        Assert.Equal(queue, (await clients.GetAsync(queue)).RoutingKey);
    }

    [Fact]
    public async Task A_deleted_queue_ends_its_sender_and_is_unroutable_for_the_relay()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        var direct = new SenderLink(clients.Session, "direct", $"/queues/{queue}");
        var relay = new SenderLink(clients.Session, "relay", null);
        await direct.SendAsync(Data("x"), Eventually.Deadline);
        await relay.SendAsync(Data("x", new() { To = $"/queues/{queue}" }), Eventually.Deadline);

        await clients.Rabbit.QueueDeleteAsync(queue);

        var deleted = await Assert.ThrowsAsync<AmqpException>(() => direct.SendAsync(Data("x"), Eventually.Deadline));
        Assert.Equal(Conditions.ResourceDeleted, deleted.Error.Condition);
        foreach (var name in new[] { queue, AmqpCluster.UniqueName() })
        {
            var message = Data("x", new() { To = $"/queues/{name}" });
            var released = await Assert.ThrowsAsync<AmqpException>(() => relay.SendAsync(message, Eventually.Deadline));
            Assert.Equal(global::Amqp.ErrorCode.MessageReleased, released.Error.Condition);
        }
    }

    [Fact]
    public async Task A_name_is_percent_encoded()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = $"/{AmqpCluster.UniqueName()} é%/";
        await clients.Rabbit.QueueDeclareAsync(queue, durable: true, exclusive: false, autoDelete: false);
        var address = $"/queues/{Uri.EscapeDataString(queue)}";

        await clients.SendAsync(null, Data("x", new() { To = address }));

        Assert.Equal("x", TextOf(await NextAsync(await clients.ReceiveFromAsync(address))));
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(2u)]
    public async Task The_first_format_creates_a_queue_as_durable_as_its_terminus(uint durability)
    {
        await using var clients = await OpenAsync(clusters.Single, host: null);
        var queue = AmqpCluster.UniqueName();

        await clients.ReceiveFromAsync(new Attach { Source = new Source { Address = $"/queue/{queue}", Durable = durability } });

        Assert.Equal(durability > 0, ((Map)(await clients.ManageAsync($"GET /queues/{queue}")).Body!)["durable"]);
    }

    [Fact]
    public async Task A_plain_name_creates_a_queue_only_for_a_client_that_names_a_virtual_host()
    {
        await using var generic = await OpenAsync(clusters.Single, host: null);
        await using var rabbit = await OpenAsync(clusters.Single);
        var queue = AmqpCluster.UniqueName();

        var missing = await Assert.ThrowsAsync<AmqpException>(() => generic.SendAsync(queue, Data("x")));
        await rabbit.SendAsync(queue, Data("x"));

        Assert.Equal(Conditions.NotFound, missing.Error.Condition);
        Assert.Contains($"/queue/{queue}", missing.Message);
        Assert.Equal(1u, await rabbit.Rabbit.MessageCountAsync(queue));
    }

    [Fact]
    public async Task A_receiver_of_a_topic_has_a_queue_until_it_detaches()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var key = AmqpCluster.UniqueName();
        var receiver = await clients.ReceiveFromAsync($"/topic/{key}.*");

        await clients.PublishAsync($"{key}.created", exchange: "amq.topic");
        var message = await NextAsync(receiver);
        await receiver.CloseAsync(Eventually.Deadline, null);

        Assert.Equal($"{key}.created", message.MessageAnnotations[new Symbol("x-routing-key")]);
        var unroutable = await Assert.ThrowsAsync<AmqpException>(() => clients.SendAsync($"/topic/{key}.created", Data("x")));
        Assert.Equal(ErrorCode.MessageReleased, unroutable.Error.Condition);
    }

    [Fact]
    public async Task A_virtual_host_has_its_own_queues_and_no_entities()
    {
        using var admin = await ManagementUser.InNewHostAsync(clusters.Single.Amqp);
        var entity = await clusters.Single.CreateAsync();
        await using var clients = await OpenAsync(clusters.Single, host: admin.VirtualHost);
        await using var other = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();

        await clients.SendAsync($"/queues/{queue}", Data("x"));

        Assert.Equal("x", TextOf(await NextAsync(await clients.ReceiveFromAsync($"/queues/{queue}"))));
        await Assert.ThrowsAsync<AmqpException>(() => other.SendAsync($"/queues/{queue}", Data("x")));
        foreach (var address in (string[])[$"/queues/{entity}", $"{entity}/$management", $"{entity}/$DeadLetterQueue"])
        {
            await Assert.ThrowsAsync<AmqpException>(() => clients.ReceiveFromAsync(address));
        }

        var missing = await Assert.ThrowsAsync<AmqpException>(() => OpenAsync(clusters.Single, host: "missing"));
        Assert.Equal("vhost missing not found", missing.Message);
    }

    [Fact]
    public async Task Copies_need_the_permission_for_their_queues()
    {
        var cluster = clusters.Secured;
        await using var admin = await OpenAsync(cluster, user: AzureCluster.Admin, password: AzureClusters.Password);
        var (own, foreign) = (await admin.DeclareAsync(), await admin.DeclareAsync());
        await cluster.Amqp.AllowAsync(AzureCluster.Alice, $"queue.{own}", AclOperation.Write);
        await using var alice = await OpenAsync(cluster, user: AzureCluster.Alice, password: AzureClusters.Password);

        var denied = await Assert.ThrowsAsync<AmqpException>(() => alice.SendAsync($"/queues/{own}", WithCopy(foreign)));
        await admin.SendAsync($"/queues/{own}", WithCopy(foreign));

        Assert.Equal(Conditions.Unauthorized, denied.Error.Condition);
        Assert.Equal((1u, 1u), (await admin.Rabbit.MessageCountAsync(own), await admin.Rabbit.MessageCountAsync(foreign)));
    }

    [Fact]
    public async Task A_key_opens_no_exchange_no_management_node_and_no_further_queue()
    {
        await using var admin = await OpenAsync(clusters.Single);
        var (named, other) = (await admin.DeclareAsync(), await admin.DeclareAsync());
        var session = new Session(await new global::Amqp.ConnectionFactory().CreateAsync(new Address(
            "127.0.0.1", clusters.Single.PortOf(), AzureCluster.Admin, AzureCluster.KeyOf(AzureCluster.Admin), scheme: "amqp")));
        var paired = new Attach
        {
            Source = new Source(),
            Target = new Target { Address = "/management" },
            Properties = new() { [new Symbol("paired")] = true },
        };

        await new SenderLink(session, "queue", named).SendAsync(WithCopy(other), Eventually.Deadline);
        SenderLink[] refused = [new(session, "topic", "/topic/a"), new(session, "new", "/queue/new"), new(session, "pair", paired, null)];

        await Eventually.Holds(() => Array.TrueForAll(refused, static link => link.Error is not null));
        Assert.Equal((1u, 0u), (await admin.Rabbit.MessageCountAsync(named), await admin.Rabbit.MessageCountAsync(other)));
        await session.Connection.CloseAsync(Eventually.Deadline, null);
    }

    [Fact]
    public async Task A_relay_sends_to_more_addresses_than_it_remembers()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var queue = await clients.DeclareAsync();
        await clients.Rabbit.QueueBindAsync(queue, "amq.topic", $"{queue}.*");
        var relay = new SenderLink(clients.Session, "relay", new Target(), null);

        await Task.WhenAll(Enumerable.Range(0, 1100).Select(number =>
            relay.SendAsync(Data("x", new() { To = $"/exchanges/amq.topic/{queue}.{number}" }), Eventually.Deadline)));

        Assert.Equal(1100u, await clients.Rabbit.MessageCountAsync(queue));
    }

    private static Message WithCopy(string queue) => new("x") { MessageAnnotations = new() { [new Symbol("x-cc")] = new List { queue } } };
}

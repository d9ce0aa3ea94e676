using System.Text.Json.Nodes;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Amqp.Tests.Protocol;
using ActorBroker.Client;
using RabbitMQ.Client;

namespace ActorBroker.Amqp.Tests.Tenants;

/// <summary>The users red and blue may do everything with all topics.</summary>
[Trait("Category", "Slow")]
public sealed class PrivacyTests : IAsyncLifetime
{
    private AmqpCluster cluster = null!;
    private IConnection connection = null!;
    private IChannel blue = null!;

    public async Task InitializeAsync()
    {
        cluster = await AmqpCluster.StartAsync(1, options => options.User("admin", "p").User("red", "p").User("blue", "p").Topic("orders")
            .Config("audit.topic", "audit")
            .Acl(new(new(AclResourceType.Topic, "*"), "User:*", AclOperation.All)).Http = true);
        connection = await cluster.CreateFactory(0, "blue", "p").CreateConnectionAsync("payroll");
        blue = await connection.ConfirmingAsync();
    }

    public async Task DisposeAsync()
    {
        await connection.DisposeAsync();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Only_its_user_and_operators_peek_at_an_exclusive_queue()
    {
        string queue = await blue.QueueDeclareAsync();
        await blue.SendAsync(queue, "salaries");

        foreach (var name in (string[])["admin", "red", "blue"])
        {
            using var user = new ManagementUser(cluster, $"{name}:p") { VirtualHost = "/" };
            Assert.Equal(name != "red", (await user.SendAsync($"GET queues/@/{queue}/peek")).Text.Contains("salaries"));
        }
    }

    [Fact]
    public async Task A_wildcard_covers_delayed_messages_only_for_a_reader_of_the_definitions()
    {
        var red = cluster.QueuesOf().Context.CreateCaller("User:red", Model.Access.PrincipalGroups.None, System.Net.IPAddress.Loopback);

        Assert.False(May(AclOperation.Read));
        await cluster.AllowAsync("red", "_actorbroker-queues", AclOperation.Read);
        Assert.Equal((true, false), (May(AclOperation.Read), May(AclOperation.Write)));

        bool May(AclOperation operation) => red.Allows(operation, AclResourceType.Topic, "_actorbroker-queues-delay-5");
    }

    [Fact]
    public async Task The_audit_log_has_each_change_of_routing_once_with_its_client()
    {
        await blue.QueueDeclareAsync("copy");
        for (var run = 0; run < 2; run++)
        {
            await blue.ExchangeDeclareAsync("events", "fanout");
            await blue.QueueBindAsync("copy", "amq.kafka.orders", "#");
        }

        await blue.QueueUnbindAsync("copy", "amq.kafka.orders", "#");
        await blue.ExchangeDeleteAsync("events");

        JsonNode[] entries = [];
        await Eventually.Holds(async () => (entries = await ReadAsync()).Length >= 4);
        Assert.Equal(
            ["Topic:exchange.events created", "Topic:orders bound", "Topic:orders unbound", "Topic:exchange.events deleted"],
            entries.Select(entry => $"{entry["resource"]} {$"{entry["details"]}".Split(' ')[0]}"));
        Assert.All(entries, one => Assert.Equal("AMQP 0-9-1 amqp.listener payroll", $"{one["api"]} {one["listener"]} {one["clientId"]}"));

        async Task<JsonNode[]> ReadAsync() =>
        [
            .. (await cluster.Kafka.RecordsAsync("audit")).Select(record => JsonNode.Parse(record.ValueText!)!)
                .Where(entry => $"{entry["principal"]}" == "User:blue"),
        ];
    }
}

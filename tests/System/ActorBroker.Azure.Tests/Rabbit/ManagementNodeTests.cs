using ActorBroker.Amqp.Tests;
using Amqp.Types;
using RabbitMQ.Client;
using static ActorBroker.Azure.Tests.Rabbit.TwoClients;

namespace ActorBroker.Azure.Tests.Rabbit;

[Collection(nameof(AzureClusters))]
public sealed class ManagementNodeTests(AzureClusters clusters)
{
    [Fact]
    public async Task The_server_reports_the_version_that_RabbitMQs_clients_require()
    {
        await using var clients = await OpenAsync(clusters.Single);

        Assert.Equal("RabbitMQ", clients.ServerOpen.Properties[new Symbol("product")]);
        Assert.Equal(4, Version.Parse((string)clients.ServerOpen.Properties[new Symbol("version")]).Major);
    }

    [Fact]
    public async Task A_queue_is_declared_described_purged_and_deleted()
    {
        await using var clients = await OpenAsync(clusters.Three, node: 2);
        var name = $"{AmqpCluster.UniqueName()}/é";
        var path = $"/queues/{Uri.EscapeDataString(name)}";
        var arguments = new Map { ["x-queue-type"] = new Symbol("quorum"), ["x-max-length"] = 10UL };

        var created = await clients.ManageAsync($"PUT {path}", new Map { ["arguments"] = arguments });
        var repeated = await clients.ManageAsync($"PUT {path}", new Map { ["durable"] = true, ["arguments"] = arguments });
        var changed = await clients.ManageAsync($"PUT {path}", new Map());
        await clients.PublishAsync(name);
        await clients.PublishAsync(name);
        var queue = (Map)(await clients.ManageAsync($"GET {path}")).Body!;
        var purged = (Map)(await clients.ManageAsync($"DELETE {path}/messages")).Body!;
        await clients.PublishAsync(name);
        var deleted = (Map)(await clients.ManageAsync($"DELETE {path}")).Body!;

        Assert.Equal((201, 200, 409), (created.Status, repeated.Status, changed.Status));
        Assert.Equal<object>(
            [name, "/", "quorum", true, 2UL, 0u, 10L],
            [queue["name"], queue["vhost"], queue["type"], queue["durable"], queue["message_count"], queue["consumer_count"],
                ((Map)queue["arguments"])["x-max-length"]]);
        Assert.Contains(queue["leader"], (string[])queue["replicas"]);
        Assert.Equal<object>([2UL, 1UL], [purged["message_count"], deleted["message_count"]]);
        Assert.Equal(404, (await clients.ManageAsync($"GET {path}")).Status);
    }

    [Fact]
    public async Task A_queue_without_arguments_reports_its_type_as_one()
    {
        await using var clients = await OpenAsync(clusters.Single);

        var (_, queue) = await clients.ManageAsync($"GET /queues/{await clients.DeclareAsync()}");

        Assert.Equal("classic", ((Map)((Map)queue!)["arguments"])["x-queue-type"]);
    }

    [Fact]
    public async Task A_binding_with_arguments_is_removed_by_its_location()
    {
        await using var clients = await OpenAsync(clusters.Single);
        var (exchange, queue) = (AmqpCluster.UniqueName(), await clients.DeclareAsync());
        await clients.ManageAsync($"PUT /exchanges/{exchange}", new Map { ["type"] = "headers" });
        foreach (var color in (string[])["red", "blue"])
        {
            var binding = new Map { ["source"] = exchange, ["destination_queue"] = queue, ["binding_key"] = "a b" };
            binding["arguments"] = new Map { ["color"] = color };
            Assert.Equal(204, (await clients.ManageAsync("POST /bindings", binding)).Status);
        }

        var listed = (List)(await clients.ManageAsync($"GET /bindings?src={exchange}&dstq={queue}&key=a+b")).Body!;
        var red = listed.Cast<Map>().Single(static one => ((Map)one["arguments"])["color"] is "red");
        await clients.ManageAsync($"DELETE {red["location"]}");

        await clients.SendAsync($"/exchanges/{exchange}", new("x") { ApplicationProperties = new() { ["color"] = new Symbol("blue") } });
        await Assert.ThrowsAsync<global::Amqp.AmqpException>(
            () => clients.SendAsync($"/exchanges/{exchange}", new("x") { ApplicationProperties = new() { ["color"] = "red" } }));
        Assert.Equal(204, (await clients.ManageAsync($"DELETE /exchanges/{exchange}")).Status);
    }

    [Fact]
    public async Task An_exclusive_queue_belongs_to_its_connection()
    {
        await using var other = await OpenAsync(clusters.Single);
        var queue = AmqpCluster.UniqueName();
        await using (var owner = await OpenAsync(clusters.Single))
        {
            await owner.ManageAsync($"PUT /queues/{queue}", new Map { ["exclusive"] = true });
            await other.SendAsync($"/queues/{queue}", Data("x"));

            await Assert.ThrowsAsync<global::Amqp.AmqpException>(() => other.ReceiveFromAsync($"/queues/{queue}"));
            Assert.Equal("x", TextOf(await NextAsync(await owner.ReceiveFromAsync($"/queues/{queue}"))));
        }

        await Eventually.Holds(async () => (await other.ManageAsync($"GET /queues/{queue}")).Status == 404);
    }

    [Theory]
    [InlineData("PUT /queues/", null, 400, "empty")]
    [InlineData("PUT /queues/a%0Ab", null, 400, "line break")]
    [InlineData("PUT /queues/amq.mine", null, 403, "reserved prefix")]
    [InlineData("PUT /queues/q", "durabel", 400, "durabel")]
    [InlineData("PUT /queues/q", "durable", 400, "true or false")]
    [InlineData("POST /bindings", "source", 400, "destination")]
    [InlineData("GET /bindings?src=a", null, 400, "dstq")]
    [InlineData("GET /overview", null, 404, "GET /overview")]
    public async Task A_bad_request_names_its_cause(string request, string? field, int status, string cause)
    {
        await using var clients = await OpenAsync(clusters.Single);

        var response = await clients.ManageAsync(request, field is null ? new Map() : new Map { [field] = "text" });

        Assert.Equal(status, response.Status);
        Assert.Contains(cause, (string)response.Body!);
    }

    [Fact]
    public async Task Requests_need_the_users_permissions_and_a_new_secret_must_be_its_own()
    {
        await using var admin = await OpenAsync(clusters.Secured, user: AzureCluster.Admin, password: AzureClusters.Password);
        await using var alice = await OpenAsync(clusters.Secured, user: AzureCluster.Alice, password: AzureClusters.Password);
        var queue = await admin.DeclareAsync();

        string[] requests = ["GET @", "PUT @", "DELETE @", "DELETE @/messages", $"GET /bindings?src=amq.topic&dstq={queue}&key="];
        foreach (var request in requests)
        {
            Assert.Equal(403, (await alice.ManageAsync(request.Replace("@", $"/queues/{queue}"), new Map())).Status);
        }

        Assert.Equal(204, (await alice.ManageAsync("PUT /auth/tokens", System.Text.Encoding.UTF8.GetBytes(AzureClusters.Password))).Status);
        Assert.Equal(401, (await alice.ManageAsync("PUT /auth/tokens", "wrong"u8.ToArray())).Status);
    }
}

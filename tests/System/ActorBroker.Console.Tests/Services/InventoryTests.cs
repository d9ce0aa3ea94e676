using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model.Inventories;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

public sealed class InventoryTests
{
    [Fact]
    public async Task The_inventory_lists_connectors_and_queries_and_the_console_hides_what_services_own()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Topic("_mine")
            .Config("connect.status-topic", "renamed-status").Config("connect.offset-partitions", "1")
            .Config("connect.allowed-paths", Path.Combine(Path.GetTempPath(), "unused")).Http = true);
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);
        Assert.All((await ReadAsync(client)).Objects, static found => Assert.Equal(InventoryObject.Service, found.Kind));
        Assert.Equal(2, (await kafka.Admin.ListTopicsAsync()).Count);

        Assert.StartsWith("201 ", await client.CallAsync("POST", "/connect/connectors", """
            {"name":"archive","initial_state":"STOPPED","config":{"connector.class":"FileStreamSink","topics":"orders, _mine",
            "file":"out.txt","errors.deadletterqueue.topic.name":"rejects"}}
            """));
        const string Statements = "CREATE STREAM orders (item STRING) WITH (KAFKA_TOPIC='orders', VALUE_FORMAT='JSON'); "
            + "CREATE TABLE counts AS SELECT item, COUNT(*) AS n FROM orders GROUP BY item;";
        var response = await client.CallAsync("POST", "/sql/ksql", $$"""{"ksql":"{{Statements}}"}""");
        Assert.True(response.StartsWith("200 "), response);
        var inventory = await ReadAsync(client);

        Assert.Empty(inventory.Omissions);
        Assert.Equal(
            ["Owns Group connect-archive", "Reads Topic orders", "Reads Topic _mine", "Writes Topic rejects"],
            ResourcesOf(inventory, InventoryObject.Connector));
        var query = ResourcesOf(inventory, InventoryObject.Query);
        Assert.Contains("Reads Topic orders", query);
        Assert.Contains("Writes Topic COUNTS", query);
        var changelog = Assert.Single(query, static line => line.EndsWith("-changelog", StringComparison.Ordinal)).Split(' ')[2];
        Assert.DoesNotContain(inventory.Objects, static found => found.Kind == InventoryObject.Application);
        await Eventually.Holds(async () => await client.GetStringAsync("/api/v1/topics") is var topics && topics.Contains(changelog)
            && JsonNode.Parse(topics)!.AsArray().Where(static topic => !(bool)topic!["internal"]!)
                .Select(static topic => (string?)topic!["name"]).ToHashSet().SetEquals(["orders", "_mine", "COUNTS"]));
    }

    [Fact]
    public async Task A_streams_group_is_an_application()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Topic("orders").Http = true);
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);

        await StreamsCalls.StoreDescriptionAsync(new(IPAddress.Loopback, kafka.Nodes[0].Port), "billing", "orders");

        Assert.Equal(["Owns Group billing", "Reads Topic orders"], ResourcesOf(await ReadAsync(client), InventoryObject.Application));
    }

    [Fact]
    public async Task A_tool_reads_the_services_names_and_secrets_over_the_Kafka_protocol()
    {
        await using var kafka = await TestKafka.StartAsync(static options => options.Config("connect.config-topic", "renamed"));

        var described = await kafka.Admin.DescribeConfigsAsync([new(ConfigResourceType.Broker, "")], [InventoryEntry.Name]);

        var inventory = InventoryEntry.Parse(Assert.Single(described[0].Entries).Value!);
        Assert.True(inventory.FindOwned("renamed") is { IsPrivileged: true, Secrets: "value.properties" });
        Assert.Null(inventory.FindOwned("_actorbroker-connect-configs"));
    }

    [Fact]
    public async Task State_that_cannot_be_listed_is_named_as_an_omission()
    {
        await using var kafka = await TestKafka.StartAsync(static options =>
            options.Topic("_actorbroker-connect-configs").Config("connect.enabled", "false").Http = true);
        using var client = new ScriptClient(kafka.Nodes[0].HttpAddress);

        Assert.Matches("connect service.*disabled", Assert.Single((await ReadAsync(client)).Omissions));
    }

    private static async Task<Inventory> ReadAsync(ScriptClient client) =>
        InventoryEntry.Parse(await client.GetStringAsync("/api/v1/inventory"));

    private static List<string> ResourcesOf(Inventory inventory, string kind) =>
        [.. inventory.Objects.Single(found => found.Kind == kind).Resources.Select(static one => $"{one.Use} {one.Type} {one.Name}")];
}

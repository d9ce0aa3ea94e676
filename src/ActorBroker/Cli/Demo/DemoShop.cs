using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Cli.Connectors;
using ActorBroker.Cli.Sql;
using ActorBroker.Client;

namespace ActorBroker.Cli.Demo;

/// <summary>Creates the shop's topics, connectors and query, through the same APIs that a user would call.</summary>
internal static class DemoShop
{
    public const string Orders = "orders";
    public const string Invoices = "invoices";
    public const string DeadLetters = "dlq.invoices";
    public const string Billing = "billing";
    public const string Mailer = "mailer";
    public const string Refunds = "refunds";
    public const string Accounting = "accounting";
    public const string Sink = "archive";

    private const string Statements = $"""
        CREATE STREAM purchases WITH (KAFKA_TOPIC='{Orders}', VALUE_FORMAT='AVRO');
        CREATE TABLE bestsellers WITH (KAFKA_TOPIC='bestsellers', VALUE_FORMAT='JSON') AS
          SELECT product, SUM(quantity) AS sold FROM purchases GROUP BY product;
        """;

    // Two customers mistyped their addresses, so their invoices become dead letters.
    private const string OrderSchema = """
        {"type": "record", "name": "Order", "namespace": "shop", "fields": [
          {"name": "id", "type": {"type": "long", "arg.properties": {"iteration": {"start": 1001}}}},
          {"name": "customer", "type": {"type": "string", "arg.properties": {"options": [
            "ada@example.com", "bruno@example.org", "chen@example.net", "dara@example.com", "emil@example.org", "farah@example.net",
            "goran@example.com", "hana@example.org", "ivo.example.com", "june(at)example.net"]}}},
          {"name": "product", "type": {"type": "string", "arg.properties": {"options": [
            "coffee", "coffee", "coffee", "tea", "tea", "cocoa", "mug", "grinder"]}}},
          {"name": "quantity", "type": {"type": "int", "arg.properties": {"range": {"min": 1, "max": 6}}}},
          {"name": "country", "type": {"type": "string", "arg.properties": {"options": ["BR", "DE", "IN", "JP", "US", "US"]}}}]}
        """;

    /// <summary>Creates the connectors and the query. The topics must exist.</summary>
    /// <param name="firstOrder">Completes when an order exists, and so does the schema from which the query takes its columns.</param>
    public static async Task StartServicesAsync(DemoAddresses addresses, Task firstOrder, CancellationToken cancellation)
    {
        var cluster = new ClientOptions { BootstrapServers = addresses.BootstrapServer };
        using var connect = await ConnectRestClient.OpenAsync($"{addresses.Console}/connect", cluster, cancellation);
        using var sql = new SqlRestClient(new($"{addresses.Console}/sql"), cluster);

        // The first statement loads the SQL service while Connect starts.
        await Task.WhenAll(
            CreateConnectorsAsync(connect, cancellation), ExecuteAsync("SHOW STREAMS;"), DemoTill.SellAsync(addresses, cancellation));
        await firstOrder.WaitAsync(cancellation);
        await ExecuteAsync(Statements);

        Task ExecuteAsync(string statements) => sql.ReadAsync<JsonElement>(
            "ksql",
            new() { ["ksql"] = statements, ["streamsProperties"] = new JsonObject { ["auto.offset.reset"] = "earliest" } },
            cancellation);
    }

    /// <summary>Creates the topics, and configures the queue.</summary>
    public static async Task CreateTopicsAsync(DemoAddresses addresses, CancellationToken cancellation)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = addresses.BootstrapServer });
        NewTopic[] topics =
        [
            new(Orders, 1),
            new(Invoices, 1),
            new(Refunds, 1),
            new(DemoTill.Topic, 1),
            new(DeadLetters, 1) { Configs = new Dictionary<string, string?> { ["errors.deadletterqueue.group.enable"] = "true" } },
        ];
        foreach (var result in await admin.CreateTopicsAsync(topics, cancellation: cancellation))
        {
            result.ThrowIfFailed();
        }

        var queue = new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>>
        {
            [new(ConfigResourceType.Group, Mailer)] =
            [
                new("share.auto.offset.reset", ConfigOperation.Set, "earliest"),
                new("errors.deadletterqueue.topic.name", ConfigOperation.Set, DeadLetters),
                new("errors.deadletterqueue.copy.record.enable", ConfigOperation.Set, "true"),
            ],
        };
        (await admin.AlterConfigsAsync(queue, cancellation: cancellation)).Single().ThrowIfFailed();
    }

    private static async Task CreateConnectorsAsync(ConnectRestClient connect, CancellationToken cancellation)
    {
        await PutAsync("checkout", new()
        {
            ["connector.class"] = "Datagen", ["kafka.topic"] = Orders, ["schema.string"] = OrderSchema, ["schema.keyfield"] = "customer",
            ["max.interval"] = "200",
        });
        await PutAsync(Sink, new() { ["connector.class"] = "FileStreamSink", ["topics"] = Orders, ["file"] = "orders.log" });

        Task PutAsync(string name, JsonObject settings)
        {
            settings["key.converter"] = "StringConverter";
            settings["value.converter"] = "AvroConverter";
            return connect.SendAsync(HttpMethod.Put, $"{ConnectRestClient.PathOf(name)}/config", settings, cancellation);
        }
    }
}

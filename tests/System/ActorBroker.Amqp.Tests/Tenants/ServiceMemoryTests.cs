using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Amqp.Tests.Tenants;

/// <summary>The HTTP services of a node whose users share 26 MiB.</summary>
[Trait("Category", "Slow")]
public sealed class ServiceMemoryTests : IAsyncLifetime
{
    private const int MiB = 1 << 20;

    private AmqpCluster cluster = null!;

    private HttpClient Http { get; } = new(new SocketsHttpHandler { UseProxy = false });

    private MemoryBudget Budget => cluster.QueuesOf().Context.Memory;

    public async Task InitializeAsync()
    {
        cluster = await AmqpCluster.StartAsync(1, options => options.Config("limits.memory", "128MiB")
            .Topic("rows", 1).Topic("later", 1).Http = true);
        Http.BaseAddress = cluster.Kafka.Nodes[0].HttpAddress;
        await (await cluster.ConnectAsync()).DisposeAsync();
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await cluster.DisposeAsync();
    }

    [Fact]
    public async Task Idle_streams_and_push_queries_cost_little_and_all_get_a_large_record()
    {
        await SqlAsync("CREATE STREAM s (text STRING) WITH (KAFKA_TOPIC='rows', VALUE_FORMAT='JSON');");
        var properties = new JsonObject { ["auto.offset.reset"] = "earliest" };

        // Six result rows with the whole text would exceed the share of queries, which is an error by design.
        var query = new { sql = "SELECT LEN(text) FROM s EMIT CHANGES LIMIT 1;", properties };
        List<HttpResponseMessage> streams = [];
        for (var index = 0; index < 26; index++)
        {
            using HttpRequestMessage request = index < 6
                ? new(HttpMethod.Post, "sql/query-stream") { Content = JsonContent.Create(query) }
                : new(HttpMethod.Get, "rest/topics/rows/tail?max_records=1");
            streams.Add((await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead)).EnsureSuccessStatusCode());
        }

        var text = new string('x', 900_000);
        await using var producer = new KafkaProducer(new() { BootstrapServers = cluster.Kafka.BootstrapServers });
        await producer.ProduceAsync(new("rows", null, $$"""{"text":"{{text}}"}"""));

        var bodies = await Task.WhenAll(streams.Select(one => one.Content.ReadAsStringAsync())).WaitAsync(Eventually.Deadline);
        Assert.All(bodies[..6], body => Assert.Contains($"[{text.Length}]", body));
        Assert.All(bodies[6..], body => Assert.InRange(body.Length, text.Length, 2 * text.Length));
        await Eventually.Holds(() => Budget.BytesOf(MemoryUse.Deliveries) == 0);
    }

    [Fact]
    public async Task A_new_connector_gets_the_tasks_that_fit_and_they_restart_on_a_full_node()
    {
        var settings = new JsonObject
        {
            ["connector.class"] = "Datagen",
            ["quickstart"] = "users",
            ["kafka.topic"] = "rows",
            ["tasks.max"] = "40",
        };
        using var created = await Http.PutAsJsonAsync("connect/connectors/many/config", settings);
        Assert.True(created.IsSuccessStatusCode, await created.Content.ReadAsStringAsync());
        await Eventually.Holds(async () => (await Http.GetStringAsync("connect/connectors/many/status")).Contains("of 40 tasks run"));
        await Eventually.Holds(AllRunAsync);

        using var others = Budget.Lease("User:other", MemoryUse.Queries);
        others.Add((Budget.SharedBytes * 5 / 4) - Budget.UsedBytes);
        settings["kafka.topic"] = "later";
        (await Http.PutAsJsonAsync("connect/connectors/many/config", settings)).EnsureSuccessStatusCode();

        await cluster.Kafka.ExpectAsync("later", _ => true, Eventually.Deadline);
        await Eventually.Holds(AllRunAsync);

        async Task<bool> AllRunAsync() => (await Http.GetFromJsonAsync<JsonObject>("connect/connectors/many/status"))!["tasks"]!.AsArray()
            .All(task => (string?)task!["state"] == "RUNNING");
    }

    [Fact]
    public async Task A_full_node_refuses_a_new_query_and_resumes_a_stored_one()
    {
        await SqlAsync("CREATE STREAM s (text STRING) WITH (KAFKA_TOPIC='rows', VALUE_FORMAT='JSON');"
            + "CREATE STREAM kept AS SELECT * FROM s; PAUSE ALL;");
        using var others = Budget.Lease("User:other", MemoryUse.Queries);
        others.Add(26 * MiB);

        Assert.Contains("limits.memory", await SqlAsync("CREATE STREAM refused AS SELECT * FROM s;"));
        await SqlAsync("RESUME ALL; INSERT INTO s VALUES ('a');");
        await cluster.Kafka.ExpectAsync("KEPT", _ => true, Eventually.Deadline);
    }

    private async Task<string> SqlAsync(string ksql)
    {
        using var response = await Http.PostAsJsonAsync("sql/ksql", new { ksql });
        return await response.Content.ReadAsStringAsync();
    }
}

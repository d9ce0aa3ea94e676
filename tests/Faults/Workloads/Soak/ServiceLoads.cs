using System.Text.Json.Nodes;

namespace ActorBroker.FaultHarness;

/// <summary>
/// The soak test's REST share group, Avro pipeline, pull and ad-hoc queries, console pages and metrics.
/// </summary>
internal sealed class ServiceLoads(SecuredCluster cluster)
{
    private static readonly string[] ConsoleRoutes =
        ["overview", "topics", "groups", "flow", "clients", "balancing", "transactions", "inventory", "links", "mqtt/clients"];

    private long exportedBytes;
    private long totalKm;

    public Workload[] All =>
    [
        new RepeatedLoad("rest-queue", 2, UseRestAsync) { Create = CreateViewAsync },
        new RepeatedLoad("connect-export", 15, ExportAsync) { Create = CreateConnectorsAsync },
        new RepeatedLoad("sql-view", 10, QueryViewAsync),
        new RepeatedLoad("sql-ad-hoc", 30, (_, _) => QueryAsync("SELECT dock, MEDIAN(km) FROM trips GROUP BY dock;")),
        new RepeatedLoad("console-and-metrics", 3, ObserveAsync),
    ];

    private string ExportFile => Path.Combine(cluster.Files, "orders.txt");

    private Task<JsonNode> PostAsync(string path, object? body = null) =>
        cluster.ClientOf(RepeatedLoad.AnyNode).SendAsync(HttpMethod.Post, path, body);

    private async Task CreateViewAsync()
    {
        const string ksql = """
            CREATE STREAM IF NOT EXISTS journeys (dock STRING, km INT) WITH (KAFKA_TOPIC='trips', VALUE_FORMAT='JSON');
            CREATE TABLE IF NOT EXISTS distances AS SELECT dock, SUM(km) AS km FROM journeys GROUP BY dock;
            """;
        await cluster.Client.CreateTopicAsync("trips", SoakWorkloads.ShortLived, partitions: 2);
        await Retry.UntilDoneAsync("the view exists", () => PostAsync("/sql/ksql", new { ksql }));
    }

    private async Task CreateConnectorsAsync()
    {
        await cluster.Client.CreateTopicAsync("orders", SoakWorkloads.ShortLived, partitions: 2);
        await CreateAsync(
            "orders", "Datagen", new() { ["kafka.topic"] = "orders", ["quickstart"] = "shoe_orders", ["max.interval"] = "200" });
        await CreateAsync("export", "FileStreamSink", new() { ["topics"] = "orders", ["file"] = ExportFile });

        Task CreateAsync(string name, string type, Dictionary<string, string> config)
        {
            config["connector.class"] = type;
            config["key.converter"] = "StringConverter";
            config["value.converter"] = "AvroConverter";
            return Retry.UntilDoneAsync(
                $"connector {name} exists", () => cluster.Client.SendAsync(HttpMethod.Put, $"/connect/connectors/{name}/config", config));
        }
    }

    /// <summary>Produces a record, reads it back, and works the topic as a share group.</summary>
    private async Task UseRestAsync(RepeatedLoad load, CancellationToken stop)
    {
        var trip = new JsonObject { ["dock"] = $"dock-{Random.Shared.Next(20)}", ["km"] = 1 };
        var stored = (await PostAsync("/rest/topics/trips/records", trip))["offsets"]![0]!;
        var route = $"/rest/topics/trips/partitions/{stored["partition"]}/records?offset={stored["offset"]}&format=json";
        var found = (await cluster.ClientOf(RepeatedLoad.AnyNode).GetAsync(route))["records"]![0]!["value"];
        load.History.Expect(JsonNode.DeepEquals(found, trip), $"another record is at the acknowledged offset {stored["offset"]}");
        var jobs = await PostAsync("/rest/topics/trips/queues/workers/receive?format=json&timeout=2000&max_records=100");
        if (jobs["records"]!.AsArray().Select(static job => (string?)job!["receipt"]).ToList() is [_, ..] receipts)
        {
            await PostAsync("/rest/topics/trips/queues/workers/acknowledge", new { receipts });
        }
    }

    /// <summary>Checks that the pipeline moves, and sometimes restarts one of its tasks.</summary>
    private async Task ExportAsync(RepeatedLoad load, CancellationToken stop)
    {
        var before = exportedBytes;
        exportedBytes = new FileInfo(ExportFile).Length;
        if (Random.Shared.Next(5) == 0)
        {
            await PostAsync($"/connect/connectors/{(Random.Shared.Next(2) == 0 ? "orders" : "export")}/tasks/0/restart");
        }

        RepeatedLoad.Require(exportedBytes > before, "The sink has written nothing.");
    }

    private async Task QueryViewAsync(RepeatedLoad load, CancellationToken stop)
    {
        var before = totalKm;
        totalKm = (await QueryAsync("SELECT dock, km FROM distances;")).Sum(static row => (long)row[1]!);
        RepeatedLoad.Require(totalKm > before, "The view has not advanced.");
    }

    private async Task<List<JsonNode>> QueryAsync(string ksql)
    {
        var elements = (await PostAsync("/sql/query", new { ksql })).AsArray();
        var rows = elements.Select(static element => element!["row"]?["columns"]).OfType<JsonNode>().ToList();
        RepeatedLoad.Require(rows is not [] && elements[^1]!["errorMessage"] is null, $"The query ended with {elements[^1]}.");
        return rows;
    }

    private async Task ObserveAsync(RepeatedLoad load, CancellationToken stop)
    {
        var node = RepeatedLoad.AnyNode;
        using var console = new ServiceClient(cluster.Nodes, node);
        await console.GetAsync($"/api/v1/{ConsoleRoutes[Random.Shared.Next(ConsoleRoutes.Length)]}");
        using var scraper = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = await scraper.GetStringAsync($"http://{cluster.Nodes.HostOf(node)}:{SoakWorkloads.MetricsPort}/metrics", stop);
        RepeatedLoad.Require(metrics is not "", "The node has no metrics.");
    }
}

using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;

namespace ActorBroker.Upgrade.Services;

/// <summary>The part of a fixture with one node that holds Event Grid's declarations, and an event that waits for its retry.</summary>
internal static class EventGridFixture
{
    private const string ClusterName = "event-grid";
    private const string Pull = "/topics/orders/eventsubscriptions/work";

    private const string Entries = """
        [{"topic": "orders", "inputSchema": "CloudEventSchemaV1_0"},
         {"topic": "orders", "subscription": "work", "pull": true, "filter": {"subjectBeginsWith": "eu/", "includedEventTypes": ["Paid"],
          "advancedFilters": [{"operatorType": "NumberInRange", "key": "data.total", "values": [[1, 10]]}]}},
         {"topic": "orders", "subscription": "hook", "endpoint": "http://127.0.0.1:9/hook?code=secret", "disabled": true,
          "properties": {"X-Key": {"type": "static", "value": "secret"}, "X-Id": {"type": "dynamic", "value": "id"}}},
         {"topic": "orders", "subscription": "hub", "eventHub": "copies", "disabled": true, "retryPolicy": {"maxDeliveryAttempts": 3}}]
        """;

    /// <summary>Stops the node while a released event is delayed, and another is a dead letter.</summary>
    public static async Task KeepAsync(string program, string work, Release release, string kept)
    {
        var nodes = NodesOf(work, release);
        await StartAsync(nodes, program);
        await DeclareAsync(nodes);
        await PublishAsync(nodes, ("delayed", 5), ("rejected", 5));
        var tokens = (await CallAsync(nodes, $"{Pull}:receive?maxEvents=2", null))["value"]!.AsArray()
            .Select(static one => new { lockTokens = new[] { $"{one!["brokerProperties"]!["lockToken"]}" } }).ToList();
        await CallAsync(nodes, $"{Pull}:reject", tokens[1]);
        await CallAsync(nodes, $"{Pull}:release?releaseDelayInSeconds=3600", tokens[0]);
        Keeper.Collect(nodes, Path.Combine(kept, ClusterName), "");
    }

    public static async Task CheckAsync(string program, string work, Release release, CheckReport report)
    {
        var nodes = NodesOf(work, release);
        Keeper.Unpack(release, ClusterName, nodes);
        await StartAsync(nodes, program);

        Add("the declarations and their secrets are unchanged", "4", $"{(await DeclareAsync(nodes))["unchanged"]}");
        await PublishAsync(nodes, ("passes", 10), ("filtered", 11));

        // By the age of the fixture, the delayed event is still scheduled, active again, or expired.
        var found = "";
        using var client = new ServiceClient(nodes);
        await Nodes.Await("the events are in one place", async () =>
        {
            var path = "/rabbitmq/api/queues/%2F/orders.event-grid%2Fsubscriptions%2Fwork/peek?count=10";
            var messages = (await client.GetAsync(path)).AsArray()
                .Concat((await client.GetAsync($"{path}&subqueue=dead-letters")).AsArray());
            found = string.Join(", ", messages
                .Select(static one => $"{JsonNode.Parse($"{one!["payload"]}")!["id"]} {one["service_bus"]!["delivery_count"]}").Order());
            return found.Split(", ").Length == 3;
        });
        Add("the filter applies, and the events have their attempts", "delayed 1, passes 0, rejected 0", found);
        nodes.Stop();

        void Add(string check, string expected, string actual) =>
            report.Add($"{release.Name} Event Grid: {check}", actual == expected, actual);
    }

    private static async Task<JsonNode> DeclareAsync(Nodes nodes)
    {
        using var client = new ServiceClient(nodes);
        return await client.SendAsync(HttpMethod.Post, "/rabbitmq/api/event-grid", JsonNode.Parse(Entries));
    }

    private static Task<JsonNode> PublishAsync(Nodes nodes, params (string Id, int Total)[] events) => CallAsync(
        nodes, "/topics/orders:publish",
        events.Select(static one =>
            new { id = one.Id, source = "shop", type = "Paid", subject = "eu/1", specversion = "1.0", data = new { total = one.Total } }));

    private static async Task<JsonNode> CallAsync(Nodes nodes, string path, object? body)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.BaseAddress = new($"http://127.0.0.1:{nodes.AmqpPort}");
        using var response = await http.PostAsJsonAsync(path, body);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }

    private static Nodes NodesOf(string work, Release release) =>
        new(Path.Combine(work, $"{release.Name}-{ClusterName}"), 1, Nodes.FreePort());

    private static Task StartAsync(Nodes nodes, string program) => nodes.StartAsync(program,
    [
        .. KeptData.Settings, Nodes.HttpSetting, "event-grid.listener=127.0.0.1:{port+310}",
        $"encryption.keys={Convert.ToBase64String(Encoding.ASCII.GetBytes("the key of the Event Grid data.."))}",
    ]);
}

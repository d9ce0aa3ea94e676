using System.Text.Json.Nodes;

namespace ActorBroker.Upgrade.Services;

/// <summary>A persistent SQL query that counts by key. Lost state would lower the counts, and lost offsets would raise them.</summary>
internal sealed class KeptQuery(ServiceClient client) : IKeptService
{
    private const string Topic = "visits";

    public string Name => "sql";

    public async Task CreateAsync()
    {
        await client.CreateTopicAsync(Topic);
        await PostAsync("ksql", $"CREATE STREAM visits (page STRING KEY, n INT) WITH (kafka_topic='{Topic}', value_format='DELIMITED');");
        await PostAsync("ksql", "CREATE TABLE totals AS SELECT page, COUNT(*) AS total FROM visits GROUP BY page;");
    }

    public Task WriteAsync(int round) => client.ProduceAsync(Topic, ServiceClient.InputOf(round));

    public async Task<IEnumerable<string>> ReadAsync() =>
    [
        .. (await PostAsync("ksql", "SHOW QUERIES;"))[0]!["queries"]!.AsArray()
            .Select(static query => $"query into {query!["sinks"]![0]} is {query["state"]}"),
        .. (await PostAsync("query", "SELECT page, total FROM totals;")).AsArray()
            .Select(static message => message!["row"]?["columns"]).OfType<JsonArray>()
            .Select(static columns => $"{columns[0]}={columns[1]}").Order(StringComparer.Ordinal),
    ];

    public IEnumerable<string> Expect(int rounds) =>
    [
        "query into TOTALS is RUNNING",
        .. ServiceClient.InputUpTo(rounds).CountBy(static record => record.Key).Select(static count => $"{count.Key}={count.Value}"),
    ];

    private Task<JsonNode> PostAsync(string route, string statement) =>
        client.SendAsync(HttpMethod.Post, $"/sql/{route}", new { ksql = statement });
}

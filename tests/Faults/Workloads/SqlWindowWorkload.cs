using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.FaultHarness;

/// <summary>
/// An exactly-once windowed aggregation with a task on each node. It has no cache, so each ride causes one output
/// record, which names the ride. That record must continue its window's count and sum, and a pull query through each
/// node must return the final table.
/// </summary>
internal sealed class SqlWindowWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "sql-windows")
{
    private const int WindowMs = 5_000;

    private readonly ConcurrentDictionary<string, Ride> rides = [];

    /// <summary>The table that follows from the output so far.</summary>
    private readonly ConcurrentDictionary<(string Dock, long OpenedMs), (long Count, long Total)> table = [];

    public override bool FollowsLeaders => true;

    protected override Promise Promise => Promise.ExactlyOnce with { IsStoredLater = true };

    protected override string InputTopic => "rides";

    [Workloads("sql-windows")]
    public static Workload[] Create(SecuredCluster cluster) => [new SqlWindowWorkload(cluster) { Pace = TimeSpan.FromMilliseconds(50) }];

    public override async Task CreateAsync()
    {
        await CreateTopicAsync(InputTopic);
        await ExecuteAsync($"""
            CREATE STREAM rides (id STRING, dock STRING, km BIGINT, ms BIGINT)
              WITH (KAFKA_TOPIC='{InputTopic}', VALUE_FORMAT='JSON', TIMESTAMP='ms');
            CREATE TABLE docks WITH (KAFKA_TOPIC='{Name}') AS
              SELECT dock, AS_VALUE(dock) AS name, WINDOWSTART AS opened, COUNT(*) AS n, SUM(km) AS total, LATEST_BY_OFFSET(id) AS id
              FROM rides WINDOW TUMBLING (SIZE {WindowMs} MILLISECONDS, GRACE PERIOD 1 DAY) GROUP BY dock;
            """);
        await Retry.UntilAsync("the query runs on each node", async () =>
            (int?)(await ExecuteAsync("SHOW QUERIES;"))[0]!["queries"]![0]!["statusCount"]!["RUNNING"] == Cluster.Nodes.Count);
    }

    public override async Task<List<string>> FindLostStateAsync()
    {
        await StopSendersAsync();
        await Retry.UntilAsync("each stored ride is counted", async () =>
            (await Cluster.Client.ConsumeAsync(InputTopic)).Count == table.Values.Sum(static window => window.Count));
        foreach (var node in Cluster.Nodes.Ids)
        {
            await Retry.UntilAsync($"node {node} returns the final table", async () =>
            {
                var query = new { ksql = "SELECT dock, WINDOWSTART, n, total FROM docks;" };
                var response = await Cluster.ClientOf(node).SendAsync(HttpMethod.Post, "/sql/query", query);
                var rows = response.AsArray().Select(static element => element!["row"]?["columns"]).OfType<JsonNode>()
                    .Select(static row => KeyValuePair.Create(((string)row[0]!, (long)row[1]!), ((long)row[2]!, (long)row[3]!))).ToList();

                // A row that is merely behind has a lower count.
                var current = rows.FindAll(row => row.Value.Item1 >= table.GetValueOrDefault(row.Key).Count);
                if (current.FindAll(row => row.Value != table.GetValueOrDefault(row.Key)) is [var first, ..])
                {
                    throw new AnomalyException($"node {node} returns {first} instead of {table.GetValueOrDefault(first.Key)}");
                }

                return rows.OrderBy(static row => row.Key).SequenceEqual(table.ToArray().OrderBy(static row => row.Key));
            });
        }

        return [];
    }

    protected override string IdOf(ConsumeResult record) => (string)JsonNode.Parse(record.ValueText!)!["ID"]!;

    protected override async Task SendAsync(int node, CancellationToken stop)
    {
        await using var producer = CreateProducer();
        await SendBatchesAsync(node, 4, ids => Task.WhenAll(ids.Select(ProduceAsync)), stop);

        // Some rides belong to earlier windows.
        Task ProduceAsync(string id)
        {
            var timeMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - Random.Shared.Next(3 * WindowMs);
            rides[id] = new(id, $"dock-{Random.Shared.Next(20)}", Random.Shared.Next(), timeMs);
            var value = JsonSerializer.Serialize(rides[id], JsonSerializerOptions.Web);
            return producer.ProduceAsync(new ProducerRecord(InputTopic, id, value) { Partition = node - 1 }, stop);
        }
    }

    protected override void OnDelivered(ConsumeResult record)
    {
        var row = JsonNode.Parse(record.ValueText!)!;
        if (rides.TryGetValue((string)row["ID"]!, out var ride))
        {
            var window = (ride.Dock, ride.Ms - (ride.Ms % WindowMs));
            var (count, total) = table.GetValueOrDefault(window);
            table[window] = (count + 1, total + ride.Km);
            var found = (((string)row["NAME"]!, (long)row["OPENED"]!), ((long)row["N"]!, (long)row["TOTAL"]!));
            History.Expect(found == (window, table[window]), $"{ride.Id} gave {found} instead of {(window, table[window])}");
        }
    }

    private Task<JsonNode> ExecuteAsync(string ksql) => Cluster.Client.SendAsync(HttpMethod.Post, "/sql/ksql", new
    {
        ksql,
        streamsProperties = new Dictionary<string, string>
        {
            ["auto.offset.reset"] = "earliest",
            ["processing.guarantee"] = "exactly_once_v2",
            ["statestore.cache.max.bytes"] = "0",
            ["commit.interval.ms"] = "300",
        },
    });

    private sealed record Ride(string Id, string Dock, long Km, long Ms);
}

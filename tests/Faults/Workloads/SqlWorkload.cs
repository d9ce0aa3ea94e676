using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Harness;

namespace ActorBroker.FaultHarness;

/// <summary>Inserts rows into a stream, which a persistent query aggregates into a table.</summary>
internal sealed class SqlWorkload(SecuredCluster cluster) : TopicWorkload(cluster, "sql")
{
    protected override Promise Promise => new() { IsStoredLater = true };

    protected override string InputTopic => "sql-input";

    public override async Task CreateAsync()
    {
        await CreateTopicAsync(InputTopic);
        await ExecuteAsync(1, $"CREATE STREAM visits (id STRING KEY, n INT) WITH (kafka_topic='{InputTopic}', value_format='JSON');");
        await ExecuteAsync(1, $"CREATE TABLE totals WITH (kafka_topic='{Name}') AS SELECT id, COUNT(*) AS total FROM visits GROUP BY id;");
    }

    /// <summary>Inserts the first key again, whose count must continue from before the upgrade.</summary>
    public override async Task<List<string>> FindLostStateAsync()
    {
        var id = History.Acknowledged[0];
        var deliveries = History.DeliveriesOf(id);
        await InsertAsync(1, id);
        await Eventually.Holds(() => History.DeliveriesOf(id) > deliveries, "the query counts the first key again");
        var latest = (await Cluster.Client.ConsumeAsync(Name, OnAudited)).Last(record => IdOf(record) == id);
        return (int)JsonNode.Parse(latest.ValueText!)!["TOTAL"]! > 1 ? [] : [id];
    }

    protected override string IdOf(ConsumeResult record) => record.KeyText!;

    protected override Task SendAsync(int node, CancellationToken stop) => SendEachAsync(node, id => InsertAsync(node, id), stop);

    private Task InsertAsync(int node, string id) => ExecuteAsync(node, $"INSERT INTO visits (id, n) VALUES ('{id}', 1);");

    private async Task ExecuteAsync(int node, string statement) =>
        await Cluster.ClientOf(node).SendAsync(HttpMethod.Post, "/sql/ksql", new { ksql = statement });
}

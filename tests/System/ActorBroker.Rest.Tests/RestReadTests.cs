using System.Text.Json.Nodes;
using ActorBroker.Client;

namespace ActorBroker.Rest.Tests;

[Collection(nameof(RestClusters))]
public sealed class RestReadTests(RestClusters clusters)
{
    private readonly RestClient rest = clusters.Rest;

    [Fact]
    public async Task A_fetch_starts_at_an_offset_or_a_time_and_waits_at_the_end()
    {
        var topic = await clusters.TopicAsync();
        var path = $"topics/{topic}/partitions/0/records";
        await rest.PostAsync($"topics/{topic}/records", "old", "Kafka-Timestamp: 2020-01-01");
        var waiting = rest.GetAsync(path + "?offset=1&timeout=60000");
        await rest.PostAsync($"topics/{topic}/records", "new");

        Assert.Equal(["new"], (await waiting).Values);
        Assert.Equal(["new"], (await rest.GetAsync(path + "?timestamp=2020-01-02T00:00:00+01:00")).Values);
        Assert.Equal(["old"], (await rest.GetAsync(path + "?max_bytes=1")).Values);
        Assert.Equal(["bmV3"], (await rest.GetAsync(path + "?offset=1", "Accept: application/vnd.kafka.binary.v2+json")).Values);
        Assert.Equal(2, (int)(await rest.GetAsync(path + "?timestamp=2999-01-01&timeout=0")).Json["next_offset"]!);
        (await rest.GetAsync(path + "?offset=9")).AssertError(416, "0 to 2");
        (await rest.GetAsync(path + "?ofset=1")).AssertError(400, "ofset");
        (await rest.GetAsync("topics/missing/partitions/0/records")).AssertError(40401);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_fetch_and_a_queue_pass_transaction_markers()
    {
        using var single = RestClusters.ClientOf(clusters.Single);
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Single.BootstrapServers, TransactionalId = "t" });
        await producer.InitTransactionsAsync();
        foreach (var value in new[] { "aborted", "committed" })
        {
            producer.BeginTransaction();
            await producer.ProduceAsync(new ProducerRecord("ledger", null, value));
            await (value == "aborted" ? producer.AbortTransactionAsync() : producer.CommitTransactionAsync());
        }

        Assert.Equal(["committed"], (await single.GetAsync("topics/ledger/partitions/0/records?max_bytes=1&timeout=60000")).Values);

        // Share groups read uncommitted records by default.
        Assert.Equal(["aborted"], (await single.PostAsync("topics/ledger/queues/q/receive?timeout=60000")).Values);
        Assert.Equal(["committed"], (await single.PostAsync("topics/ledger/queues/q/receive?timeout=60000")).Values);
    }

    [Fact]
    public async Task A_tail_resumes_on_other_nodes_without_gaps_or_duplicates()
    {
        var topic = await clusters.TopicAsync(3, records: 4);
        HashSet<string> events = [];
        var id = "";
        for (var round = 0; round < 4; round++)
        {
            var lines = (await rest.GetAsync($"topics/{topic}/tail?offset=earliest&max_records=3", $"Last-Event-ID: {id}"))
                .Text.Split('\n');
            events.UnionWith(lines.Where(static line => line.StartsWith("data: ")));
            id = lines.Last(static line => line.StartsWith("id: "))[4..];
        }

        Assert.Equal(12, events.Count);
        Assert.Matches(@"^0:4,1:4,2:4@[0-9a-f]{32}:\d+,\d+,\d+$", id);
    }

    [Fact]
    public async Task A_live_tail_puts_multiline_JSON_into_one_event()
    {
        var topic = await clusters.TopicAsync(records: 1);
        using var tail = await rest.OpenAsync("GET", $"topics/{topic}/tail?format=json&max_records=1", null);

        await rest.PostAsync($"topics/{topic}/records", "[\r\n\n7]");

        var data = (await tail.Content.ReadAsStringAsync()).Split('\r', '\n').Single(static line => line.StartsWith("data: "));
        Assert.Equal("[7]", JsonNode.Parse(data[6..])!["value"]!.ToJsonString());
    }
}

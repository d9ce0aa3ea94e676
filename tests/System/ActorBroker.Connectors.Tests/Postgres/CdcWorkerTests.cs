using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Postgres;

public sealed class CdcWorkerTests(CdcServer server) : CdcTestBase(server)
{
    private const string Topic = "p.public.t";
    private const int Rows = 300;

    [Fact]
    public async Task Each_row_is_committed_once_although_the_node_and_the_server_are_killed()
    {
        await SqlAsync($"INSERT INTO t SELECT generate_series(1, {Rows})");
        await using var kafka = await TestKafka.StartAsync(options => options.Topic(Topic).Config("connect.exactly-once-sources", "true")
            .Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Config("connect.restart-backoff", "50ms")
            .Http = true);
        Set("connector.class=io.debezium.connector.postgresql.PostgresConnector", "exactly.once.support=required", "max.batch.size=5",
            "transforms=unwrap,id", "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.id.type=org.apache.kafka.connect.transforms.ExtractField$Value", "transforms.id.field=id",
            "value.converter=JsonConverter", "value.converter.schemas.enable=false");
        using var http = new HttpClient { BaseAddress = kafka.Nodes[0].HttpAddress };
        using var created = await http.PutAsJsonAsync("connect/connectors/cdc/config", Settings);
        Assert.True(created.IsSuccessStatusCode, await created.Content.ReadAsStringAsync());

        await ExpectAsync(1);
        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await ExpectAsync(Rows);
        await SqlAsync($"INSERT INTO t SELECT generate_series({Rows + 1}, {2 * Rows})");
        await ExpectAsync(Rows + 1);
        await CrashServerAsync();
        await SqlAsync($"INSERT INTO t VALUES ({(2 * Rows) + 1})");
        await ExpectAsync((2 * Rows) + 1);

        Assert.Equal(Enumerable.Range(1, (2 * Rows) + 1), (await kafka.RecordsAsync(Topic, committed: true)).Select(Id));

        Task ExpectAsync(int id) => kafka.ExpectAsync(Topic, record => Id(record) == id, Eventually.Deadline, committed: true);
    }

    [Fact]
    public async Task A_signal_in_a_topic_starts_one_snapshot_also_across_a_restart()
    {
        await SqlAsync("INSERT INTO t VALUES (1), (2)");
        await using var kafka = await TestKafka.StartAsync(options => options.Topic(Topic).Topic("p-signal")
            .Config("connect.offset-flush-interval", "100ms").Config("connect.offset-partitions", "1")
            .Config("connect.status-partitions", "1").Http = true);
        Set("connector.class=io.debezium.connector.postgresql.PostgresConnector", "snapshot.mode=no_data", "plugin.name=decoderbufs",
            "signal.enabled.channels=kafka", "signal.poll.interval.ms=50", "signal.kafka.bootstrap.servers=127.0.0.1:1",
            "transforms=unwrap,id", "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.id.type=org.apache.kafka.connect.transforms.ExtractField$Value", "transforms.id.field=id",
            "value.converter=JsonConverter", "value.converter.schemas.enable=false");
        using var http = new HttpClient { BaseAddress = new(kafka.Nodes[0].HttpAddress!, "connect/connectors/cdc/") };
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        const string Signal = """{"type":"execute-snapshot","data":{"data-collections":["public.t"]}}""";
        (await http.PutAsJsonAsync("config", Settings)).EnsureSuccessStatusCode();

        await SignalAsync(("other", Signal), ("p", "[not a signal"), ("p", Signal));
        await kafka.ExpectAsync(Topic, record => Id(record) == 2, Eventually.Deadline);
        await WaitForPositionAsync(3);
        (await http.PostAsync("tasks/0/restart", null)).EnsureSuccessStatusCode();
        await SignalAsync(("p", """{"type":"log","data":{"message":"hello"}}"""));
        await WaitForPositionAsync(4);
        await SqlAsync("INSERT INTO t VALUES (3)");
        await kafka.ExpectAsync(Topic, record => Id(record) == 3, Eventually.Deadline);

        Assert.Equal([1, 2, 3], (await kafka.RecordsAsync(Topic)).Select(Id));

        async Task SignalAsync(params (string Key, string Value)[] signals)
        {
            foreach (var (key, value) in signals)
            {
                await producer.ProduceAsync(new("p-signal", key, value));
            }
        }

        Task WaitForPositionAsync(long position) => Eventually.Holds(async () =>
            await http.GetFromJsonAsync<JsonNode>("offsets") is { } stored && stored["offsets"]!.AsArray().Any(
                one => (long?)one!["offset"]!["signal_offset"] == position));
    }

    [Fact]
    public async Task After_a_failover_each_partition_gets_the_changes_that_it_is_missing()
    {
        await using var kafka = await TestKafka.StartAsync(options => options.Topic(Topic, partitions: 3).Topic("west", partitions: 3)
            .Config("connect.exactly-once-sources", "true").Config("connect.offset-partitions", "1")
            .Config("connect.status-partitions", "1").Config("connect.restart-backoff", "50ms").Http = true);
        Set("connector.class=io.debezium.connector.postgresql.PostgresConnector", "lsn.flush.delay.ms=3600000",
            "transforms=unwrap,id", "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.id.type=org.apache.kafka.connect.transforms.ExtractField$Value", "transforms.id.field=id",
            "value.converter=JsonConverter", "value.converter.schemas.enable=false");
        using var http = new HttpClient { BaseAddress = new(kafka.Nodes[0].HttpAddress!, "connect/connectors/cdc/") };
        await SqlAsync("INSERT INTO t VALUES (0)");
        (await http.PutAsJsonAsync("config", Settings)).EnsureSuccessStatusCode();
        await ExpectAsync(Topic, 1);
        await SqlAsync("INSERT INTO t SELECT generate_series(1, 20)");
        await ExpectAsync(Topic, 21);
        var offsets = (await http.GetFromJsonAsync<JsonNode>("offsets"))!;
        await SqlAsync("INSERT INTO t SELECT generate_series(21, 40)");
        await ExpectAsync(Topic, 41);
        (await http.PutAsync("stop", null)).EnsureSuccessStatusCode();

        // One partition of the copy is ahead of the offset, one ends inside an earlier transaction, and one has no changes.
        int[] lastIds = [40, 10, 0];
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var record in (await kafka.RecordsAsync(Topic, committed: true)).Where(one => Id(one) <= lastIds[one.Partition.Partition]))
        {
            await producer.ProduceAsync(new("west", record.Key, record.Value, record.Partition.Partition, Headers: [.. record.Headers]));
        }

        // Another connector's numbers say nothing about this one's changes.
        var foreign = System.Text.Encoding.ASCII.GetBytes($"{UInt128.MaxValue}");
        await producer.ProduceAsync(new("west", null, "42") { Partition = 2, Headers = [new("__actorbroker.sequence.other", foreign)] });

        offsets["offsets"]![0]!["offset"]!["offset_topic_id"] = "east";
        await Eventually.Holds(async () => (await http.PatchAsJsonAsync("offsets", offsets)).IsSuccessStatusCode);
        Set("transforms=unwrap,id,route", "transforms.route.type=org.apache.kafka.connect.transforms.RegexRouter",
            "transforms.route.regex=.*", "transforms.route.replacement=west");
        (await http.PutAsJsonAsync("config", Settings)).EnsureSuccessStatusCode();
        await SqlAsync("INSERT INTO t VALUES (41)");
        (await http.PutAsync("resume", null)).EnsureSuccessStatusCode();
        await ExpectAsync("west", 43);

        Assert.Equal(Enumerable.Range(0, 43), (await kafka.RecordsAsync("west", committed: true)).Select(Id).Order());

        Task ExpectAsync(string topic, int count) =>
            Eventually.Holds(async () => (await kafka.RecordsAsync(topic, committed: true)).DistinctBy(Id).Count() == count);
    }

    [Fact]
    public async Task A_failover_does_not_skip_the_snapshot_rows_that_were_not_mirrored()
    {
        await SqlAsync("INSERT INTO t SELECT generate_series(1, 20)");
        await using var east = await TestKafka.StartAsync(options => Configure(options.Topic(Topic)));
        await using var west = await TestKafka.StartAsync(Configure);
        Set("connector.class=io.debezium.connector.postgresql.PostgresConnector", "lsn.flush.delay.ms=3600000",
            "transforms=unwrap,id", "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.id.type=org.apache.kafka.connect.transforms.ExtractField$Value", "transforms.id.field=id",
            "value.converter=JsonConverter", "value.converter.schemas.enable=false");
        using var source = new HttpClient { BaseAddress = east.Nodes[0].HttpAddress };
        using var standby = new HttpClient { BaseAddress = west.Nodes[0].HttpAddress };
        (await source.PostAsJsonAsync("connect/connectors", new { name = "cdc", config = Settings, initial_state = "STOPPED" }))
            .EnsureSuccessStatusCode();
        var settings = new Dictionary<string, string> { ["bootstrap.servers"] = east.BootstrapServers, ["topics"] = ".*" };
        await LinkAsync("", new { settings });
        await ExpectAsync(west, "__standby", static record => record.KeyText!.StartsWith("checkpoint/", StringComparison.Ordinal));
        await Eventually.Holds(async () => (await west.Admin.ListTopicsAsync()).Any(static topic => topic.Name == Topic));

        // The restart ends the fetch that was in flight at the pause.
        await LinkAsync("/pause", new { topic = Topic });
        await west.Nodes[0].KillAsync();
        await west.Nodes[0].StartAsync();
        (await source.PutAsync("connect/connectors/cdc/resume", null)).EnsureSuccessStatusCode();
        await ExpectAsync(west, "_actorbroker-connect-offsets", static record => record.ValueText?.Contains("\"snapshot\"") == false);
        await east.Nodes[0].KillAsync();
        var result = "";
        await Eventually.Holds(async () => JsonNode.Parse(result = await LinkAsync("/failover", new { }))!["pending"] is JsonArray and []);

        Assert.Contains("Connector cdc is stopped", result, StringComparison.Ordinal);
        Assert.Empty(await west.RecordsAsync(Topic));
        (await standby.PutAsync("connect/connectors/cdc/resume", null)).EnsureSuccessStatusCode();
        await ExpectAsync(west, Topic, static record => Id(record) == 20);
        Assert.Equal(Enumerable.Range(1, 20), (await west.RecordsAsync(Topic)).Select(Id));

        static void Configure(TestKafkaOptions options) => options.Config("connect.offset-partitions", "1")
            .Config("connect.status-partitions", "1").Config("connect.offset-flush-interval", "100ms")
            .Config("mirroring.sync-interval", "100ms").Http = true;

        static async Task ExpectAsync(TestKafka cluster, string topic, Func<ConsumeResult, bool> condition)
        {
            await Eventually.Holds(async () => (await cluster.Admin.ListTopicsAsync(includeInternal: true)).Any(one => one.Name == topic));
            await cluster.ExpectAsync(topic, condition, Eventually.Deadline);
        }

        async Task<string> LinkAsync(string action, object body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"api/v1/links/dr{action}") { Content = JsonContent.Create(body) };
            request.Headers.Add("X-CSRF-Token", (string)(await standby.GetFromJsonAsync<JsonNode>("api/v1/session"))!["csrf"]!);
            using var response = await standby.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, text);
            return text;
        }
    }

    private static int Id(ConsumeResult record) => JsonSerializer.Deserialize<int>(record.Value!.Value.Span);
}

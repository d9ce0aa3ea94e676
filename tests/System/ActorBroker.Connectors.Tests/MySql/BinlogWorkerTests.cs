using System.Net.Http.Json;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.MySql;

/// <summary>Runs the connector on real nodes, where the schema history is a topic.</summary>
public sealed class BinlogWorkerTests(BinlogServers servers) : BinlogTestBase(servers, isMariaDb: true)
{
    private string Topic => $"p.{Database}.t";

    [Fact]
    public async Task Each_row_is_committed_once_across_a_denied_history_a_kill_and_a_pause()
    {
        await SqlAsync("INSERT INTO t (id) SELECT seq FROM seq_1_to_100");
        await using var kafka = await TestKafka.StartAsync(options => Configure(options).Topic(Topic)
            .Config("connect.exactly-once-sources", "true").User("admin", "pw").User("ann", "pw")
            .Acl(Allow(AclResourceType.Cluster, "kafka-cluster", AclOperation.AlterConfigs))
            .Acl(Allow(AclResourceType.TransactionalId, "*", AclOperation.All))
            .Acl(Allow(AclResourceType.Topic, "_actorbroker-connect-offsets", AclOperation.All))
            .Acl(Allow(AclResourceType.Topic, Topic, AclOperation.Write)));
        using var http = new HttpClient { BaseAddress = new(kafka.Nodes[0].HttpAddress, "connect/connectors/cdc/") };
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String("ann:pw"u8));
        Set("exactly.once.support=required", "max.batch.size=5");
        await CreateAsync(http, "config");
        await Eventually.Holds(async () => await TaskAsync("state") == "FAILED");
        Assert.Contains("history", await TaskAsync("trace"));
        Assert.Empty(await kafka.RecordsAsync(Topic));

        AclOperation[] documented = [AclOperation.Create, AclOperation.Read, AclOperation.Write];
        await kafka.Admin.Acls.CreateAsync([.. documented.Select(static operation => Allow(AclResourceType.Topic, "history", operation))]);
        (await http.PostAsync("tasks/0/restart", null)).EnsureSuccessStatusCode();
        await ExpectAsync(kafka, 1);
        await kafka.Nodes[0].KillAsync();
        await kafka.Nodes[0].StartAsync();
        await ExpectAsync(kafka, 100);
        (await http.PutAsync("pause", null)).EnsureSuccessStatusCode();
        await Eventually.Holds(async () => await TaskAsync("state") == "PAUSED");
        await SqlAsync("ALTER TABLE t ADD w INT FIRST; INSERT INTO t (id) SELECT seq FROM seq_101_to_200");
        (await http.PutAsync("resume", null)).EnsureSuccessStatusCode();
        await ExpectAsync(kafka, 200);

        Assert.Equal(Enumerable.Range(1, 200), (await kafka.RecordsAsync(Topic, committed: true)).Select(Id));

        static AclBinding Allow(AclResourceType type, string name, AclOperation operation) => new(new(type, name), "User:ann", operation);

        async Task<string?> TaskAsync(string member)
        {
            using var response = await http.GetAsync("tasks/0/status");
            return (string?)JsonNode.Parse(await response.Content.ReadAsStringAsync())![member];
        }
    }

    [Fact]
    public async Task A_failover_returns_to_an_offset_whose_history_was_mirrored()
    {
        await SqlAsync("INSERT INTO t (id) VALUES (1)");
        await using var east = await TestKafka.StartAsync(options => Configure(options).Topic(Topic));
        await using var west = await TestKafka.StartAsync(static options => Configure(options));
        using var source = new HttpClient { BaseAddress = east.Nodes[0].HttpAddress };
        using var standby = new HttpClient { BaseAddress = west.Nodes[0].HttpAddress };
        await CreateAsync(source, "connect/connectors/cdc/config");
        await Eventually.Holds(async () => (await source.GetStringAsync("connect/connectors/cdc/offsets")).Contains("gtids"));
        var settings = new Dictionary<string, string> { ["bootstrap.servers"] = east.BootstrapServers, ["topics"] = ".*" };
        await LinkAsync("", new { settings });
        await Eventually.Holds(async () => (await ReadAsync("history")).Count == (await east.RecordsAsync("history")).Count);
        await WaitForCheckpointAsync();

        // The restart ends the fetch that was in flight at the pause. Only the checkpoints from before it match the history.
        await LinkAsync("/pause", new { topic = "history" });
        var stored = (await ReadAsync("__standby")).Count;
        await west.Nodes[0].KillAsync();
        await SqlAsync("ALTER TABLE t ADD w INT FIRST; INSERT INTO t (id) VALUES (2)");
        await ExpectAsync(east, 2);
        await west.Nodes[0].StartAsync();
        await WaitForCheckpointAsync(more: 2 * stored);
        await east.Nodes[0].KillAsync();
        var result = "";
        await Eventually.Holds(async () => JsonNode.Parse(result = await LinkAsync("/failover", new { }))!["pending"] is JsonArray and []);
        await SqlAsync("INSERT INTO t (id) VALUES (3)");

        Assert.True(result.Contains("Connector cdc continues at an earlier offset"), result);
        await ExpectAsync(west, 3);
        Assert.Equal([1, 2, 3], (await west.RecordsAsync(Topic)).Select(Id).Distinct());

        // Waits until the standby has the newest offset, and has stored a checkpoint after it.
        async Task WaitForCheckpointAsync(int more = 1)
        {
            var gtids = $"\"{await SqlAsync("SELECT @@global.gtid_binlog_pos")}\"";
            await Eventually.Holds(async () =>
                (await ReadAsync("_actorbroker-connect-offsets")).Any(one => one.ValueText!.Contains(gtids)));
            var count = (await ReadAsync("__standby")).Count;
            await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = east.BootstrapServers });
            await Eventually.Holds(async () =>
            {
                await producer.ProduceAsync(new("_actorbroker-connect-status", "unused", "{}"));
                return (await ReadAsync("__standby")).Count > count + more;
            });
        }

        async Task<IReadOnlyList<ConsumeResult>> ReadAsync(string topic) =>
            (await west.Admin.ListTopicsAsync(includeInternal: true)).Any(one => one.Name == topic) ? await west.RecordsAsync(topic) : [];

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

    [Fact]
    public async Task A_kill_before_the_first_flush_loses_no_delete_and_the_status_names_each_truncated_table()
    {
        await SqlAsync("INSERT INTO t (id) VALUES (1), (2); CREATE TABLE a (id INT); CREATE TABLE b (id INT)");
        await using var kafka = await TestKafka.StartAsync(options =>
            Configure(options).Topic(Topic).Config("connect.offset-flush-interval", "1h"));
        using var http = new HttpClient { BaseAddress = new(kafka.Nodes[0].HttpAddress, "connect/connectors/cdc/") };
        Set("transforms.unwrap.delete.tombstone.handling.mode=rewrite");
        await CreateAsync(http, "config");
        await ExpectAsync(kafka, 2);
        await kafka.Nodes[0].KillAsync();
        await SqlAsync("TRUNCATE a; TRUNCATE b; DELETE FROM t; INSERT INTO t (id) VALUES (3)");
        await kafka.Nodes[0].StartAsync();

        await Eventually.Holds(async () => (await kafka.RecordsAsync(Topic)).Select(Id).ToArray() is [1, 2, 3, 1, 2, 3]);
        await Eventually.Holds(async () => await http.GetFromJsonAsync<JsonNode>("tasks/0/status") is { } task
            && $"{task["trace"]}".Split('\n').Count(static line => line.Contains("truncated")) == 2);
    }

    private static TestKafkaOptions Configure(TestKafkaOptions options)
    {
        options.Http = true;
        return options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1")
            .Config("connect.offset-flush-interval", "100ms").Config("connect.restart-backoff", "50ms")
            .Config("mirroring.sync-interval", "100ms");
    }

    private static int Id(ConsumeResult record) => JsonSerializer.Deserialize<int>(record.Value!.Value.Span);

    private async Task CreateAsync(HttpClient http, string path)
    {
        Set("connector.class=io.debezium.connector.mariadb.MariaDbConnector", "value.converter=JsonConverter",
            "value.converter.schemas.enable=false", "transforms=unwrap,id",
            "transforms.unwrap.type=io.debezium.transforms.ExtractNewRecordState",
            "transforms.id.type=org.apache.kafka.connect.transforms.ExtractField$Value", "transforms.id.field=id");
        using var response = await http.PutAsJsonAsync(path, Settings);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private Task ExpectAsync(TestKafka kafka, int id) =>
        kafka.ExpectAsync(Topic, record => Id(record) == id, Eventually.Deadline, committed: true);
}

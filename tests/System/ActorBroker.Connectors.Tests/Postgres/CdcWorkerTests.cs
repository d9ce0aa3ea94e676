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

    private static int Id(ConsumeResult record) => JsonSerializer.Deserialize<int>(record.Value!.Value.Span);
}

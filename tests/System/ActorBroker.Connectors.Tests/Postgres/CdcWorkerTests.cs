using System.Net.Http.Json;
using System.Text.Json;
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

        static int Id(Client.ConsumeResult record) => JsonSerializer.Deserialize<int>(record.Value!.Value.Span);
    }
}

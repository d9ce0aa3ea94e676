using System.Net.Http.Json;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Jdbc;

/// <summary>A sink in a real node, whose topic starts with the values 0 to 3.</summary>
[Trait("Category", "Slow")]
public sealed class JdbcPositionTests : IAsyncLifetime, IDisposable
{
    private const string Connector = "connect/connectors/sink/";

    /// <summary>The table as release 0.5.0 creates it.</summary>
    private const string EarlierTable = "CREATE TABLE progress (connector TEXT, topic TEXT, kafka_partition INTEGER, next_offset INTEGER, "
        + "PRIMARY KEY (connector, topic, kafka_partition));";

    private readonly SqliteTestDatabase database = new();
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private TestKafka kafka = null!;

    public async Task InitializeAsync()
    {
        await database.InitializeAsync();
        await database.SqlAsync("CREATE TABLE t (id INTEGER)");
        kafka = await TestKafka.StartAsync(options => options.Topic("t").Config("connect.allowed-paths", database.Folder)
            .Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Http = true);
        http.BaseAddress = kafka.Nodes[0].HttpAddress;
        await ProduceAsync(0, 4);
    }

    public async Task DisposeAsync()
    {
        await kafka.DisposeAsync();
        await database.DisposeAsync();
    }

    public void Dispose() => http.Dispose();

    [Theory]
    [InlineData("")]
    [InlineData("progress")]
    public async Task A_sink_continues_where_its_topic_diverges(string offsetsTable)
    {
        await CreateAsync(offsetsTable);
        await ExpectAsync(0, 4);
        await StopAsync();

        await kafka.Nodes[0].KillAsync();
        Assert.True(kafka.Nodes[0].LoseUnsyncedTail("t") > 0);
        await kafka.Nodes[0].StartAsync();
        await ProduceAsync(4, 6);
        await ResumeAsync();

        await ExpectAsync(0, 10);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_earlier_releases_table_is_continued_and_then_detects_a_recreated_topic(bool stops)
    {
        await database.SqlAsync(EarlierTable + "INSERT INTO progress VALUES ('sink', 't', 0, 2)");
        await CreateAsync("progress");
        await ExpectAsync(2, 2);
        await (stops ? StopAsync() : Task.CompletedTask);

        (await kafka.Admin.DeleteTopicsAsync(["t"]))[0].ThrowIfFailed();
        await ProduceAsync(4, 6);
        await ResumeAsync();

        await ExpectAsync(2, 8);
    }

    [Fact]
    public async Task A_position_is_void_after_an_earlier_release_has_moved_the_offset()
    {
        await database.SqlAsync(EarlierTable + "ALTER TABLE progress ADD log_position TEXT;"
            + $"INSERT INTO progress VALUES ('sink', 't', 0, 3, '1@{Guid.NewGuid():N}:0')");

        await CreateAsync("progress");

        await ExpectAsync(3, 1);
    }

    [Fact]
    public async Task A_bare_offset_beyond_the_end_fails_the_task()
    {
        await database.SqlAsync(EarlierTable + "INSERT INTO progress VALUES ('sink', 't', 0, 9)");

        await CreateAsync("progress");

        await ExpectStatusAsync("up to offset 9, but its log ends at 4");
    }

    [Fact]
    public async Task Deleted_records_appear_in_the_status()
    {
        await kafka.Admin.AlterGroupOffsetsAsync(
            "connect-sink", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("t", 0)] = new(1) });
        await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("t", 0)] = 3 });

        await CreateAsync("");

        await ExpectAsync(3, 1);
        await ExpectStatusAsync("offsets 1 to 2 of t-0 are lost");
    }

    private async Task CreateAsync(string offsetsTable)
    {
        using var response = await http.PutAsJsonAsync(Connector + "config", new Dictionary<string, string>
        {
            ["connector.class"] = "JdbcSink",
            ["connection.url"] = database.Url,
            ["topics"] = "t",
            ["offsets.table"] = offsetsTable,
            ["value.converter"] = "JsonConverter",
        });
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task StopAsync()
    {
        (await http.PutAsync(Connector + "stop", null)).EnsureSuccessStatusCode();
        await Eventually.Holds(async () => await kafka.Admin.DescribeGroupsAsync(["connect-sink"]) is [{ Members: [] }]);
    }

    private async Task ResumeAsync() => (await http.PutAsync(Connector + "resume", null)).EnsureSuccessStatusCode();

    private Task ExpectStatusAsync(string text) =>
        Eventually.Holds(async () => (await (await http.GetAsync(Connector + "status")).Content.ReadAsStringAsync()).Contains(text));

    private async Task ExpectAsync(int first, int count)
    {
        await Eventually.Holds(async () => await database.SqlAsync("SELECT max(id) FROM t") == $"{first + count - 1}");
        Assert.Equal(string.Join(';', Enumerable.Range(first, count)), await database.SqlAsync("SELECT id FROM t ORDER BY 1"));
    }

    private async Task ProduceAsync(int first, int count)
    {
        const string Schema = """{"type":"struct","fields":[{"field":"id","type":"int32"}]}""";
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        foreach (var id in Enumerable.Range(first, count))
        {
            await producer.ProduceAsync(new ProducerRecord("t", null, $$"""{"payload":{"id":{{id}} },"schema":{{Schema}} }"""));
        }
    }
}

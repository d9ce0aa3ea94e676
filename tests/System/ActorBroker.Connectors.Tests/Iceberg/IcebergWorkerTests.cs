using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;
using static ActorBroker.Connectors.Tests.Iceberg.TestLake;

namespace ActorBroker.Connectors.Tests.Iceberg;

/// <summary>The sink in a real node, with the node's own catalog.</summary>
public sealed class IcebergWorkerTests : IAsyncLifetime, IDisposable
{
    private const string Catalog = "_actorbroker-iceberg-tables";
    private const string Connector = "connect/connectors/lake";

    private readonly TestLake lake = new();
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
    private TestKafka kafka = null!;

    public async Task InitializeAsync()
    {
        kafka = await TestKafka.StartAsync(options =>
        {
            options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Config("num.partitions", "1")
                .Config("connect.allowed-paths", lake.Root).User("admin", "pw").User("ann", "pw").User("bob", "pw")
                .Acl(new(new(AclResourceType.Topic, Catalog), "User:ann", AclOperation.Read)).Http = true;
        });
        http.BaseAddress = kafka.Nodes[0].HttpAddress;
        LogIn("admin");
    }

    public async Task DisposeAsync() => await kafka.DisposeAsync();

    public void Dispose()
    {
        http.Dispose();
        lake.Dispose();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task TheCatalogServesReadersUnderAclsAndRejectsChanges()
    {
        Assert.Equal("""{"namespaces":[]}""", await http.GetStringAsync("iceberg/v1/namespaces"));
        await StartAsync(0, 2);
        LogIn("ann");
        Assert.Equal("""{"identifiers":[{"namespace":["db"],"name":"t"}]}""", await http.GetStringAsync("iceberg/v1/namespaces/db/tables"));
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync("iceberg/v1/namespaces/db/tables/none")).StatusCode);
        Assert.Equal(HttpStatusCode.MethodNotAllowed, (await http.DeleteAsync("iceberg/v1/namespaces/db/tables/t")).StatusCode);
        LogIn("bob");
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("iceberg/v1/namespaces/db/tables/t")).StatusCode);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task ARecreatedTopicIsReadFromItsStart()
    {
        await StartAsync(0, 3);
        await SetStateAsync("stop", "STOPPED");
        await kafka.Admin.DeleteTopicsAsync(["events"]);
        await ProduceAsync(3, 2);
        await SetStateAsync("resume", "RUNNING");
        await WaitForRowsAsync(5);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task RecordsThatRetentionDeletedAreReported()
    {
        await StartAsync(0, 2);
        await SetStateAsync("stop", "STOPPED");
        await ProduceAsync(2, 4);
        await kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("events", 0)] = 5 });
        await SetStateAsync("resume", "RUNNING");
        await Eventually.Holds(async () =>
            (await http.GetStringAsync(Connector + "/status"))
                .Contains("offsets 2 to 4 of events-0 were deleted", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task RecordsThatRefillATruncatedLogAreNewWhateverTheirTimestamps(bool losesGroup)
    {
        await StartAsync(0, 4);
        await SetStateAsync("stop", "STOPPED");
        await Eventually.Holds(async () => !losesGroup || (await kafka.Admin.DeleteGroupsAsync(["connect-lake"]))[0].Succeeded);
        await kafka.Nodes[0].KillAsync();
        Assert.True(kafka.Nodes[0].LoseUnsyncedTail("events") > 0);
        await kafka.Nodes[0].StartAsync();
        var earlierMs = kafka.Now.AddHours(-1).ToUnixTimeMilliseconds();
        await ProduceAsync(Enumerable.Range(4, 5).Select(static id => $"{{\"id\":{id}}}"), earlierMs);
        await SetStateAsync("resume", "RUNNING");
        await WaitForRowsAsync(9);
    }

    [Fact]
    public async Task TheRecordsBeforeABadOneAreCommittedWhenItFailsTheTask()
    {
        await ProduceAsync(0, 2);
        await ProduceAsync(["""{"id":18446744073709551615}"""]);
        await CreateAsync(intervalMs: 3_600_000);
        await Eventually.Holds(async () => await http.GetAsync(Connector + "/status") is var status
            && (await status.Content.ReadAsStringAsync()).Contains("column id is out of range", StringComparison.Ordinal));
        await WaitForRowsAsync(2);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task AConnectorThatMovesFromJavaStartsAtItsGroupsOffset()
    {
        await ProduceAsync(-3, 5);
        await kafka.Admin.AlterGroupOffsetsAsync(
            "connect-lake", new Dictionary<TopicPartition, OffsetAndMetadata> { [new("events", 0)] = new(3) });
        await CreateAsync(intervalMs: 100);
        await WaitForRowsAsync(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Category", "Slow")]
    public async Task AFailedTableDoesNotStopAnotherTopic(bool failsToUpload)
    {
        var obstacle = Path.Join(Directory.CreateDirectory($"{lake.Root}/db/u").FullName, failsToUpload ? "data" : "unrelated");
        await File.WriteAllTextAsync(obstacle, "");
        await ProduceAsync(["""{"id":-1,"n":1}""", failsToUpload ? """{"id":-2}""" : """{"id":-2,"n":"x"}"""], topic: "broken");
        await ProduceAsync(0, 2);
        await CreateAsync(
            100, "topics=events,broken", "iceberg.tables=db.t,db.u", "iceberg.tables.route-field=id",
            "iceberg.table.db.t.route-regex=[0-9]", "iceberg.table.db.u.route-regex=-.");
        await Eventually.Holds(async () => await http.GetAsync(Connector + "/status") is var status
            && (await status.Content.ReadAsStringAsync()).Contains(failsToUpload ? "u/data" : "column n", StringComparison.Ordinal));
        await ProduceAsync(2, 2);
        await WaitForRowsAsync(4);
        File.Delete(obstacle);
        await WaitForRowsAsync("u", failsToUpload ? ["id=-1 n=1", "id=-2"] : ["id=-1 n=1"]);
    }

    private void LogIn(string user) =>
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw")));

    private Task ProduceAsync(int first, int count) => ProduceAsync(Enumerable.Range(first, count).Select(static id => $"{{\"id\":{id}}}"));

    private async Task ProduceAsync(IEnumerable<string> values, long? timestampMs = null, string topic = "events")
    {
        await using var producer =
            new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("admin") });
        foreach (var value in values)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, null, value) { TimestampMs = timestampMs });
        }
    }

    private async Task StartAsync(int first, int count)
    {
        await ProduceAsync(first, count);
        await CreateAsync(intervalMs: 100);
        await WaitForRowsAsync(count);
    }

    private async Task CreateAsync(int intervalMs, params string[] settings)
    {
        using var response = await http.PutAsJsonAsync(Connector + "/config", lake.Settings(
            ["connector.class=io.tabular.iceberg.connect.IcebergSinkConnector", "topics=events", "value.converter=JsonConverter",
            "value.converter.schemas.enable=false", $"iceberg.control.commit.interval-ms={intervalMs}", .. settings]));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    private async Task SetStateAsync(string action, string state)
    {
        (await http.PutAsync($"{Connector}/{action}", null)).EnsureSuccessStatusCode();
        await Eventually.Holds(async () => JsonNode.Parse(await http.GetStringAsync(Connector + "/status")) is { } status
            && (string?)status["connector"]!["state"] == state && (state != "STOPPED" || status["tasks"]!.AsArray().Count == 0));
    }

    private Task WaitForRowsAsync(int count) => WaitForRowsAsync("t", IdRows(count));

    private Task WaitForRowsAsync(string table, List<string> rows) => Eventually.Holds(async () =>
    {
        using var response = await http.GetAsync("iceberg/v1/namespaces/db/tables/" + table);
        return response.IsSuccessStatusCode && rows.SequenceEqual(
            await ReadRowsAsync(Parse(JsonNode.Parse(await response.Content.ReadAsStringAsync())!["metadata"]!.ToJsonString())));
    });
}

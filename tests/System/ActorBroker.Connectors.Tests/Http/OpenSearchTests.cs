using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Connect;
using ActorBroker.Connect.Testing;
using ActorBroker.Connectors.Http.Elasticsearch;
using ActorBroker.Harness.Servers;
using static ActorBroker.Connectors.Tests.Http.SinkSetup;

namespace ActorBroker.Connectors.Tests.Http;

[CollectionDefinition(nameof(OpenSearchFixture))]
public sealed class OpenSearchFixture : ICollectionFixture<OpenSearchFixture>, ICollectionFixture<Matrix.MatrixServers>, IAsyncLifetime
{
    public OpenSearchServer Server { get; } = new();

    public Task InitializeAsync() => Server.StartAsync();

    public async Task DisposeAsync() => await Server.DisposeAsync();
}

[Trait("Category", "Server")]
[Collection(nameof(OpenSearchFixture))]
public sealed class OpenSearchTests(OpenSearchFixture fixture)
{
    private static readonly HttpClient Client = new(new SocketsHttpHandler { UseProxy = false });

    private readonly string topic = $"t{Guid.NewGuid():N}";

    private string[] Connection => [$"connection.url={fixture.Server.Url}", "connection.timeout.ms=60000"];

    [Fact]
    public async Task Derives_the_index_and_its_mapping()
    {
        var schema = ConnectSchema.Struct(
            new("price", ConnectSchema.Decimal(2)), new("day", ConnectSchema.Date), new("tags", ConnectSchema.Array(ConnectSchema.String)),
            new("codes", ConnectSchema.Map(ConnectSchema.Int32, ConnectSchema.Bytes)), new("small", ConnectSchema.Int16.Optional()));
        var value = new ConnectStruct(
            schema, [new ConnectDecimal(200, 2), ConnectInstant.FromDays(1), new[] { "a\nb" }, new ConnectMap { [1] = new byte[3] }, null]);
        await using var sink = Sink("connection.compression=true");
        await sink.WriteAsync(new ConnectRecord { Topic = "_" + topic.ToUpperInvariant(), Key = "/\"\n", Value = value });
        var fields = (await CallAsync(HttpMethod.Get, $"{topic}/_mapping"))[topic]!["mappings"]!["properties"]!.AsObject();
        Assert.Equal(
            "codes: day:date price:double small:short tags:text", string.Join(' ', fields.Select(f => $"{f.Key}:{f.Value!["type"]}")));
        Assert.Equal("/\n={price:2.0,day:86400000,tags:[a\\nb],codes:[{key:1,value:AAAA}],small:null}", await DocumentsAsync());
    }

    [Fact]
    public async Task Writes_through_an_alias_and_keeps_its_mapping()
    {
        await CallAsync(HttpMethod.Put, topic, """{"aliases":{"current":{}},"mappings":{"properties":{"n":{"type":"keyword"}}}}""");
        await using var sink = Sink("external.resource.usage=ALIAS_INDEX", "topic.to.external.resource.mapping=orders:current");
        var value = new ConnectStruct(ConnectSchema.Struct(new ConnectField("n", ConnectSchema.Int32)), [1]);
        await sink.WriteAsync(new ConnectRecord { Topic = "orders", Key = new(null, 7L), Value = value });
        Assert.Equal("7={n:1}", await DocumentsAsync());
    }

    [Fact]
    public async Task A_replay_neither_reverts_documents_nor_makes_dead_letters()
    {
        await using var first = Sink();
        await first.WriteAsync(Record("a", 1), Record("a", 2));
        await using var replay = Sink(Tolerant, "behavior.on.malformed.documents=warn");
        await replay.WriteAsync(Record("a", 1));
        Assert.Equal("a={n:2}", await DocumentsAsync());
        await replay.WriteAsync(Record("a", 2));
        await replay.CommitAsync();
        Assert.Equal("a={n:2}", await DocumentsAsync());
        Assert.Empty(replay.DeadLetters);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Lower_offsets_of_a_recreated_topic_or_another_partition_are_not_dropped(int partition)
    {
        await using var before = Sink();
        await before.WriteAsync(Record("same", 1), Record("a", 1) with { Offset = 500 }, Record("deleted", 1));
        await using var after = Sink("behavior.on.null.values=delete");
        ConnectRecord[] records = [Record("same", 2), Record("a", 2), Record("deleted", null), Record("a", 3)];
        await after.WriteAsync(records.Select(record => record with { Partition = partition }));
        await after.CommitAsync();
        Assert.Equal("a={n:3} same={n:2}", await DocumentsAsync());
    }

    [Fact]
    public async Task A_version_header_decides_which_record_wins()
    {
        await using var sink = Sink("external.version.header=v");
        await sink.WriteAsync(Record("a", 1) with { Headers = [new("v", "9")] }, Record("a", 2) with { Headers = [new("v", "8")] });
        await sink.CommitAsync();
        Assert.Equal("a={n:1}", await DocumentsAsync());
    }

    [Fact]
    public async Task Deletes_work_among_upserts()
    {
        await using var sink = Sink("write.method=upsert", "behavior.on.null.values=delete");
        await sink.WriteAsync(
            Record("a", 1), Record("a", null), Record("never", null), Record("b", 1),
            Record("b", 0) with { Value = Parsed("""{"m":2}""") });
        Assert.Equal("b={n:1,m:2}", await DocumentsAsync());
    }

    [Fact]
    public async Task Concurrent_requests_preserve_the_order_of_each_key()
    {
        await using var sink = Sink("write.method=upsert", "batch.size=4");
        await sink.WriteAsync(Enumerable.Range(0, 60).Select(n => Record($"{n % 3}", n)));
        Assert.Equal("0={n:57} 1={n:58} 2={n:59}", await DocumentsAsync());
    }

    [Fact]
    public async Task A_data_stream_survives_a_replay()
    {
        await CallAsync(HttpMethod.Put, "_index_template/logs", """{"index_patterns":["logs-*"],"data_stream":{}}""");
        await using var sink = Sink("data.stream.type=LOGS", "data.stream.dataset=shop", "key.ignore=true");
        await sink.WriteAsync(Record(null, 1) with { Timestamp = 1700000000000 });
        await sink.StopAsync();
        await sink.WriteAsync();
        Assert.Equal($"{topic}+0+0={{n:1,@timestamp:1700000000000}}", await DocumentsAsync($"logs-shop-{topic}"));
    }

    [Fact]
    public async Task A_failed_item_of_a_successful_request_fails_the_task()
    {
        await using var sink = Sink();
        var error = await Assert.ThrowsAsync<ConnectDataException>(() => sink.WriteAsync(Record("a", 1), Record("b", "\"text\"")));
        Assert.Matches("offset 1 of .*mapper_parsing_exception", error.Message);
    }

    [Fact]
    public async Task Bad_records_become_dead_letters_without_their_neighbours()
    {
        await using var sink = Sink("behavior.on.malformed.documents=warn", "drop.invalid.message=true", Tolerant);
        await sink.WriteAsync(
            Record("a", 1), Record("type", "\"text\""), Record(new string('k', 513), 1), Record(null, 1), Record("null", null),
            Record("scalar", 1) with { Value = "text" }, Record("index", 1) with { Topic = "*", Offset = 6 }, Record("b", 2));
        await sink.WriteAsync(Record("large", $"\"{new string('x', OpenSearchServer.MaxRequestBytes)}\""), Record("c", 3));
        Assert.Equal([1, 2, 3, 4, 5, 6, 7], sink.DeadLetters.Select(static letter => letter.Record.Offset).Order());
        Assert.Equal("a={n:1} b={n:2} c={n:3}", await DocumentsAsync());
    }

    [Fact]
    public async Task Runs_on_a_node()
    {
        await using var kafka = await StartNodeAsync();
        var topic = await kafka.NewTopicAsync(test: "search");
        await CallAsync(HttpMethod.Put, topic);
        await DeployAsync(
            kafka, topic, ["""{"n":1}"""],
            [.. Connection, "connector.class=io.confluent.connect.elasticsearch.ElasticsearchSinkConnector", "key.ignore=true"]);
        await Eventually.Holds(async () => await DocumentsAsync(topic) == $"{topic}+0+0={{n:1}}");
    }

    private ConnectRecord Record(string? key, object? n) =>
        new() { Topic = topic, Key = key, Value = Parsed(n is null ? null : $"{{\"n\":{n}}}") };

    private SinkHarness Sink(params string[] settings) => Run<ElasticsearchSinkConnector>([.. Connection, .. settings]);

    /// <summary>Returns id=document pairs without quotes.</summary>
    private async Task<string> DocumentsAsync(string? index = null)
    {
        await CallAsync(HttpMethod.Post, $"{index ?? topic}/_refresh");
        var hits = (await CallAsync(HttpMethod.Get, $"{index ?? topic}/_search"))["hits"]!["hits"]!.AsArray();
        return string.Join(' ', hits.Select(static hit => $"{hit!["_id"]}={hit["_source"]!.ToJsonString()}").Order()).Replace("\"", "");
    }

    private async Task<JsonNode> CallAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, $"{fixture.Server.Url}/{path}");
        request.Content = body is null ? null : JsonContent.Create(JsonNode.Parse(body));
        using var response = await Client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonNode.Parse(text)!;
    }
}

using System.Text.Json;
using ActorBroker.Client;
using static ActorBroker.SchemaRegistry.Tests.Validation.NodeCalls;
using static ActorBroker.Schemas.ConfluentFraming;

namespace ActorBroker.SchemaRegistry.Tests.Validation;

[Collection(nameof(RegistryClusters))]
public sealed class RestSchemaTests(RegistryClusters clusters) : IAsyncLifetime
{
    private readonly NodeCalls node = new(clusters.Single.Nodes[0]);
    private string topic = "";

    public async Task InitializeAsync() => topic = await clusters.Single.NewTopicAsync();

    public Task DisposeAsync() => Task.CompletedTask;

    [Theory]
    [InlineData("avro", "AVRO", "0E")]
    [InlineData("protobuf", "PROTOBUF", "000807")]
    [InlineData("jsonschema", "JSON", "7B226E223A377D")]
    public async Task V2_writes_the_wire_format_and_reads_it_back(string format, string type, string payloadHex)
    {
        var (schema, data) = (SchemaOf(type), new { n = 7 });
        object[] records = [new { key = data, value = data }, new { key = data }];

        var id = (await V2Async(format, new { key_schema = schema, value_schema = schema, records })).GetProperty("value_schema_id");
        var byId = await V2Async(format, new { key_schema_id = id, value_schema_id = id, records });

        Assert.Equal(id.GetInt32(), byId.GetProperty("key_schema_id").GetInt32());
        var expected = $"00{id.GetInt32():X8}{payloadHex}";
        Assert.Equal([expected, null, expected, null], await StoredAsync());

        var instance = $"rest/consumers/{topic}/instances/c";
        await node.PostAsync($"rest/consumers/{topic}", $$"""{"name":"c","format":"{{format}}","auto.offset.reset":"earliest"}""");
        await node.SendAsync(HttpMethod.Post, $"{instance}/assignments", new { partitions = new[] { new { topic, partition = 0 } } });
        JsonElement polled = default;
        await Eventually.Holds(async () => (polled = await node.GetAsync($"{instance}/records")) is { ValueKind: JsonValueKind.Array }
            && polled.GetArrayLength() > 0);
        await node.SendAsync(HttpMethod.Delete, instance);
        Assert.Contains("""key":{"n":7},"value":{"n":7}""", polled[0].ToString());
    }

    [Theory]
    [InlineData("avro", """{"value_schema":"\"int\"","records":[{"key":1}]}""", 42201, "key_schema")]
    [InlineData("avro", """{"records":[{"value":1}]}""", 42202, "value_schema")]
    [InlineData("avro", """{"value_schema":{"type":"int"},"records":[{"value":1},{"value":"x"}]}""", 42203, "records[1].value")]
    [InlineData("protobuf", """{"value_schema":"message {","records":[{"value":1}]}""", 42205, "value schema")]
    [InlineData("avro", """{"value_schema_id":2147483647,"records":[{"value":1}]}""", 42205, "id 2147483647")]
    [InlineData("avro", """{"value_schema_id":[],"records":[{"value":1}]}""", 422, "integer")]
    [InlineData("json", """{"value_schema_id":1,"records":[{"value":1}]}""", 415, "has no schemas")]
    public async Task A_bad_v2_request_produces_nothing(string format, string body, int code, string message)
    {
        AssertError(await V2Async(format, body), code, message);
        Assert.Empty(await StoredAsync());
    }

    [Fact]
    public async Task Top_level_Avro_bytes_have_no_length()
    {
        var value = new string('a', 200);

        await V2Async("avro", new { value_schema = "\"bytes\"", records = new[] { new { value } } });

        Assert.Equal(string.Concat(Enumerable.Repeat("61", 200)), Assert.Single(await StoredAsync())![10..]);
        Assert.Equal(value, (await FetchAsync())[0].GetProperty("value").GetString());
    }

    [Fact]
    public async Task A_v3_stream_selects_schemas_and_keeps_its_order()
    {
        var (schema, data) = (SchemaOf("AVRO"), new { n = 7 });
        var (id, _) = await node.RegisterAsync($"{topic}-value", schema);
        object[] values =
        [
            new { type = "AVRO", schema, subject_name_strategy = "TOPIC_RECORD_NAME", data }, new { type = "JSON", data }, new { data },
            new { schema_id = id, data }, new { subject = $"{topic}-shop.Order", schema_version = 1, data },
            new { schema_version = 9, data }, new { type = "PROTOBUF", data }, new { schema, data }, new { data = "text" },
            new { schema_id = id, schema_version = 1, data }, new { schema_id = id, subject = $"{topic}-key", data },
        ];

        var body = string.Concat(values.Select(static value => JsonSerializer.Serialize(new { value })));
        var reports = (await node.SendAsync(HttpMethod.Post, await V3PathAsync(node), body)).Trim().Split('\n')
            .Select(static line => JsonElement.Parse(line)).ToArray();

        Assert.Equal([0, 1, 2, 3, 4], reports[..5].Select(static report => report.GetProperty("offset").GetInt32()));
        Assert.Equal(
            $$"""{"type":"AVRO","size":6,"subject":"{{topic}}-shop.Order","schema_id":{{id}},"schema_version":1}""",
            reports[0].GetProperty("value").ToString());
        string[] errors = ["no version 9", "not protobuf", "needs a type", "value.data", "only one of", "has no schema with id"];
        Assert.All(errors, (message, index) => AssertError(reports[5 + index], 400, message));
    }

    [Fact]
    public async Task Fetch_tail_and_queues_decode_and_report_bad_records_individually()
    {
        var (id, guid) = await node.RegisterAsync($"{topic}-value", SchemaOf("AVRO"));
        await using var producer = new KafkaProducer(new() { BootstrapServers = clusters.Single.BootstrapServers });
        var record = new ProducerRecord(topic, "k", "\u000e");
        await producer.ProduceAsync(record with { Headers = [new("__value_schema_id", GuidHeader(guid))] });
        await producer.ProduceAsync(record);
        await producer.ProduceAsync(record with { Value = Frame(int.MaxValue, [14]) });
        await producer.ProduceAsync(record with { Value = Frame(id, [128]) });

        var fetched = await FetchAsync();
        var tailed = await node.SendAsync(HttpMethod.Get, $"rest/topics/{topic}/tail?format=avro&offset=0&max_records=1");
        var received = "";
        await Eventually.Holds(async () =>
            (received = await node.SendAsync(HttpMethod.Post, $"rest/topics/{topic}/queues/{topic}/receive?format=avro", "{}"))
                .Contains("receipt", StringComparison.Ordinal));

        Assert.All([fetched[0].ToString(), tailed, received], static text => Assert.Contains("""key":"k","value":{"n":7}""", text));
        string[] errors = ["No schema id", "no schema with id", "does not match"];
        Assert.All(errors, (message, index) => Assert.Contains(message, fetched[1 + index].GetProperty("value_error").GetString()));
    }

    [Fact]
    public async Task The_callers_permissions_apply_to_schemas()
    {
        var kafka = clusters.Secured;
        var (admin, writer) = (new NodeCalls(kafka.Nodes[0], "admin"), new NodeCalls(kafka.Nodes[0], "writer"));
        var (id, _) = await admin.RegisterAsync($"{topic}-value", SchemaOf("AVRO", "Private"));
        var data = new { n = 7 };
        topic = "schemaless"; // No context has its subject, so the id cannot resolve to another schema.
        await kafka.Admin.CreateTopicsAsync([new(topic, 1, 1)]);
        await Eventually.Holds(async () => (await writer.GetAsync($"rest/topics/{topic}/partitions")).ValueKind == JsonValueKind.Array);
        var path = await V3PathAsync(admin);

        var byId = await writer.PostAsync(path, new { value = new { schema_id = id, data } });
        var byText = await writer.PostAsync(path, new { value = new { type = "AVRO", schema = SchemaOf("AVRO"), subject = "x", data } });

        Assert.All([byId, byText], static report => Assert.Equal(40301, report.GetProperty("error_code").GetInt32()));
    }

    private static void AssertError(JsonElement error, int code, string message)
    {
        Assert.Contains(message, error.GetProperty("message").GetString());
        Assert.Equal(code, error.GetProperty("error_code").GetInt32());
    }

    private Task<JsonElement> V2Async(string format, object body) =>
        node.PostAsync($"rest/topics/{topic}", body, $"application/vnd.kafka.{format}.v2+json");

    private async Task<string> V3PathAsync(NodeCalls calls)
    {
        var cluster = (await calls.GetAsync("rest/v3/clusters")).GetProperty("data")[0].GetProperty("cluster_id");
        return $"rest/v3/clusters/{cluster}/topics/{topic}/records";
    }

    private async Task<JsonElement> FetchAsync() =>
        (await node.GetAsync($"rest/topics/{topic}/partitions/0/records?format=avro&timeout=30000")).GetProperty("records");

    private async Task<IEnumerable<string?>> StoredAsync() => (await clusters.Single.RecordsAsync(topic))
        .Select(static record => record.Value is { } value ? Convert.ToHexString(value.Span) : null);
}

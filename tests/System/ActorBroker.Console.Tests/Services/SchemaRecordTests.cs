using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.Testing;

namespace ActorBroker.Console.Tests.Services;

/// <summary>Produces, browses, filters, masks and exports records that have schemas.</summary>
public sealed class SchemaRecordTests(SchemaRecordTests.MaskingNode node) : IClassFixture<SchemaRecordTests.MaskingNode>
{
    private const string Porto = """{"city":"Porto","card_number":"4111"}""";
    private const string Lisbon = """{"city":"Lisbon","card_number":"4222"}""";

    private static readonly Dictionary<string, string> Texts = new()
    {
        ["AVRO"] = """
            {"type":"record","name":"Order","fields":[{"name":"city","type":"string"},{"name":"card_number","type":["null","string"]}]}
            """,
        ["PROTOBUF"] = """
            syntax = "proto3"; package shop; message Order { string city = 1; string card_number = 2; message Line { int32 count = 1; } }
            """,
        ["JSON"] = """{"type":"object","properties":{"city":{"type":"string"}}}""",
    };

    public static TheoryData<string> Formats => new(Texts.Keys);

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Records_are_decoded_by_id_and_by_guid(string format)
    {
        var (topic, id, stored) = await FillAsync($"plain-{format}", format);

        var values = await ValuesAsync(topic, "value.city == \"Porto\"");

        Assert.Equal([Porto, Porto], values.Select(TextOf));
        Assert.All(values, value => Assert.Equal($"{format.ToLowerInvariant()} id {id}", $"{value["format"]} {value["schema"]}"));
        Assert.Single(await ValuesAsync(topic, $"size == {stored.Length}"));
        Assert.Contains("Lisbon", await CallAsync($"topics/{topic}/tail?from=beginning&filter=value.card_number==4222"));
        Assert.Equal([Porto, Lisbon, Porto], await ExportAsync(topic, "decode"));
        Assert.Equal([Convert.ToBase64String(stored)], await ExportAsync(topic, "filter=value.card_number==4111&limit=1"));
        Assert.DoesNotContain("schema_id", await CallAsync($"topics/{topic}/export?decode"));
    }

    [Theory]
    [MemberData(nameof(Formats))]
    public async Task Masks_hide_decoded_fields_everywhere(string format)
    {
        var (topic, _, _) = await FillAsync($"masked-{format}", format);
        var masked = Porto.Replace("4111", "***");

        Assert.Equal([masked, masked], (await ValuesAsync(topic, "porto")).Select(TextOf));
        Assert.Empty(await ValuesAsync(topic, "\"4111\" or value.card_number == 4111"));
        Assert.Equal([masked, masked], await ExportAsync(topic, "filter=porto"));
        Assert.Equal($"200 {masked}", await CallAsync($"topics/{topic}/messages/0/0/value"));
    }

    [Fact]
    public async Task A_mask_matches_a_Protobuf_JSON_name_and_hides_values_with_unknown_fields()
    {
        var (topic, _, stored) = await FillAsync("camel", "PROTOBUF");
        await ProduceAsync(node.Kafka, topic, [.. stored, 0x18, 7]);

        Assert.Equal([Lisbon.Replace("4222", "***"), "***"], await ExportAsync(topic, "filter=offset==1 or offset==3"));
    }

    [Fact]
    public async Task A_mask_applies_inside_a_union_that_is_displayed_with_its_wrapper()
    {
        var schema = await RegisterAsync("masked-union-value", "AVRO", $"[{Texts["AVRO"].Replace("Order", "Quote")},{Texts["AVRO"]}]");
        await ProduceAsync(node.Kafka, "masked-union", [2, 10, .. "Porto"u8, 2, 8, .. "4111"u8], HeaderOf(schema, []));

        Assert.Equal(Porto.Replace("4111", "***"), TextOf(Assert.Single(await ValuesAsync("masked-union", "value.city == \"Porto\""))));
    }

    [Fact]
    public async Task A_key_a_version_and_a_message_type_can_be_chosen()
    {
        var (topic, id, _) = await FillAsync("chosen", "PROTOBUF");
        await RegisterAsync("chosen-key", "AVRO", "\"string\"");
        await RegisterAsync("chosen-value", "PROTOBUF", Texts["PROTOBUF"] + " message Added {}");

        Assert.StartsWith("200 ", await CallAsync("topics/chosen/messages", new
        {
            key = "\"k\"",
            keySubject = "chosen-key",
            value = """{"count":3}""",
            valueSubject = "chosen-value",
            valueVersion = 1,
            valueMessageType = "Order.Line",
        }));

        var value = Assert.Single(await ValuesAsync(topic, "key == \"k\""));
        Assert.Equal(("""{"count":3}""", $"id {id}"), (TextOf(value), $"{value["schema"]}"));
    }

    [Theory]
    [InlineData("{", "rejected", null, "^400 .*not valid JSON")]
    [InlineData("""{"town":"x"}""", "rejected", null, "^400 .*town")]
    [InlineData("{}", "rejected", "Missing", "^400 .*shop.Order.Line")]
    [InlineData("{}", null, "Order", "^400 .*valueSubject")]
    [InlineData("{}", "missing", null, "^404 .*missing")]
    public async Task Invalid_input_is_explained(string value, string? valueSubject, string? valueMessageType, string expected)
    {
        await RegisterAsync("rejected", "PROTOBUF", Texts["PROTOBUF"]);

        Assert.Matches(expected, await CallAsync("topics/bobs/messages", new { value, valueSubject, valueMessageType }));
    }

    [Fact]
    public async Task A_schema_is_visible_only_with_permission_on_its_subject()
    {
        var (_, _, stored) = await FillAsync("secret", "AVRO");
        await ProduceAsync(node.Kafka, "bobs", stored, new RecordHeader("__value_schema_id", Array.Empty<byte>()));

        Assert.Equal(Porto, TextOf(Assert.Single(await ValuesAsync("bobs", ""))));
        Assert.Equal("hex", $"{Assert.Single(await ValuesAsync("bobs", "", "bob:b"))["format"]}");
        Assert.StartsWith("403 ", await CallAsync("topics/bobs/messages", new { value = Porto, valueSubject = "secret-value" }, "bob:b"));
        Assert.Equal("200 []", await CallAsync("schemas", login: "bob:b"));
        await Eventually.Holds(async () =>
            (await CallAsync("schemas/secret-value/topics")).Contains("""{"topic":"bobs","byName":false,"versions":[1]}"""));
    }

    [Fact]
    public async Task A_configured_external_registry_decodes_records()
    {
        var schema = await RegisterAsync("external", "AVRO", "\"string\"");
        await using var other = await TestKafka.StartAsync(options =>
        {
            options.Http = true;
            options.User("admin", "a").Topic("t", 1).Config("console.schema-registry", $"http://admin:a@{node.Registry.Authority}");
        });
        using var client = new ScriptClient(other.Nodes[0].HttpAddress, "admin:a");
        await ProduceAsync(other, "t", [2, (byte)'x'], HeaderOf(schema, []));

        await Eventually.Holds(async () => (await client.CallAsync(
            "POST", "/api/v1/topics/t/messages", """{"value":"\"y\"","valueSubject":"external"}""")).StartsWith("200 "));
        await Eventually.Holds(async () => await client.CallAsync("GET", "/api/v1/topics/t/export?decode") is var file
            && file.Contains("\"value\":\"x\"") && file.Contains("\"value\":\"y\""));
    }

    [Fact]
    public async Task An_expired_session_gets_no_password_challenge_from_the_registry()
    {
        using var page = new ScriptClient(node.Kafka.Nodes[0].HttpAddress);
        page.DefaultRequestHeaders.Add("X-CSRF-Token", "expired");

        using var response = await page.GetAsync("/registry/subjects");

        Assert.Equal((401, 0), ((int)response.StatusCode, response.Headers.WwwAuthenticate.Count));
    }

    private static string TextOf(JsonNode value) => JsonNode.Parse($"{value["text"]}")!.ToJsonString();

    private static string BodyOf(string response) =>
        response.StartsWith("200 ") ? response[4..] : throw new InvalidOperationException(response);

    private static RecordHeader HeaderOf(JsonNode schema, byte[] indexes) =>
        new("__value_schema_id", (byte[])[1, .. Guid.Parse($"{schema["guid"]}").ToByteArray(bigEndian: true), .. indexes]);

    private static async Task ProduceAsync(TestKafka kafka, string topic, byte[] value, params RecordHeader[] headers)
    {
        await using var producer = new KafkaProducer(
            new() { BootstrapServers = kafka.BootstrapServers, Security = kafka.SecurityOf("admin") });
        await producer.ProduceAsync(new ProducerRecord(topic, null, value, 0, null, headers));
    }

    /// <summary>Produces two records through the console, then the first one again with a GUID header.</summary>
    /// <returns>The topic, the schema id and the expected bytes of the first record.</returns>
    private async Task<(string Topic, int Id, byte[] Stored)> FillAsync(string topic, string format)
    {
        var schema = await RegisterAsync($"{topic}-value", format, Texts[format]);
        foreach (var value in new[] { Porto, Lisbon })
        {
            BodyOf(await CallAsync($"topics/{topic}/messages", new { value, valueSubject = $"{topic}-value" }));
        }

        byte[] indexes = format == "PROTOBUF" ? [0] : [];
        byte[] payload = format switch
        {
            "AVRO" => [10, .. "Porto"u8, 2, 8, .. "4111"u8],
            "PROTOBUF" => [10, 5, .. "Porto"u8, 18, 4, .. "4111"u8],
            _ => System.Text.Encoding.UTF8.GetBytes(Porto),
        };
        await ProduceAsync(node.Kafka, topic, payload, HeaderOf(schema, indexes));
        var id = (int)schema["id"]!;
        return (topic, id, [0, 0, 0, 0, (byte)id, .. indexes, .. payload]);
    }

    private async Task<JsonNode> RegisterAsync(string subject, string schemaType, string schema)
    {
        using var client = new ScriptClient(node.Registry, "admin:a");
        var body = JsonSerializer.Serialize(new { schemaType, schema });
        return JsonNode.Parse(BodyOf(await client.CallAsync("POST", $"/subjects/{subject}/versions", body)))!;
    }

    private async Task<string> CallAsync(string path, object? body = null, string login = "admin:a")
    {
        using var client = new ScriptClient(node.Kafka.Nodes[0].HttpAddress, login);
        return await client.CallAsync(
            body is null ? "GET" : "POST", $"/api/v1/{path}", body is null ? null : JsonSerializer.Serialize(body));
    }

    private async Task<JsonNode[]> ValuesAsync(string topic, string filter, string login = "admin:a")
    {
        JsonNode? page = null;
        await Eventually.Holds(async () =>
        {
            page = JsonNode.Parse(BodyOf(await CallAsync($"topics/{topic}/messages?filter={Uri.EscapeDataString(filter)}", null, login)));
            return $"{page!["stopped"]}" == "end";
        });
        return [.. page!["records"]!.AsArray().Select(static record => record!["value"]!)];
    }

    private async Task<IEnumerable<string>> ExportAsync(string topic, string query) =>
        BodyOf(await CallAsync($"topics/{topic}/export?{query}")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => $"{JsonNode.Parse(line)!["value"]}");

    /// <summary>A node with masks. They disable changes to the registry on the console's port, so it has its own.</summary>
    public sealed class MaskingNode : IAsyncLifetime
    {
        public TestKafka Kafka { get; private set; } = null!;

        public Uri Registry { get; } = new($"http://127.0.0.1:{FreePorts.One()}");

        public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(options =>
        {
            options.Http = true;
            options.User("admin", "a").User("bob", "b").Config("registry.listener", Registry.Authority)
                .Config("console.masking", """["masked*:value.card_number", "camel:value.cardNumber"]""")
                .Acl(new AclBinding(new AclResource(AclResourceType.Topic, "bobs"), "User:bob", AclOperation.All, "*"))
                .Topic("bobs", 1).Topic("camel", 1).Topic("chosen", 1).Topic("secret", 1).Topic("masked-union", 1);
            foreach (var format in Texts.Keys)
            {
                options.Topic($"plain-{format}", 1).Topic($"masked-{format}", 1);
            }
        });

        public async Task DisposeAsync() => await Kafka.DisposeAsync();
    }
}

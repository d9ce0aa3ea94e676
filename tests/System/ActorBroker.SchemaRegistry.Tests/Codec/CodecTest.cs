using System.Text;
using System.Text.Json;
using ActorBroker.Cli;
using ActorBroker.Client;
using ActorBroker.Records;
using ActorBroker.SchemaRegistry.Tests.Validation;
using ActorBroker.Testing;

namespace ActorBroker.SchemaRegistry.Tests.Codec;

/// <summary>Gives each test a topic, and one call for each path that reads or writes its records.</summary>
[Collection(nameof(CodecNode))]
public abstract class CodecTest(CodecNode node)
{
    protected TestKafka Kafka => node.Kafka;

    protected string Topic { get; } = $"codec_{Guid.NewGuid():N}";

    private protected NodeCalls Calls { get; } = new(node.Kafka.Nodes[0]);

    protected static string Record(string type, string name = "a") =>
        $$"""{"type":"record","name":"R","fields":[{"name":"{{name}}","type":{{type}}}]}""";

    protected static string Compact(JsonElement json) => JsonSerializer.Serialize(json);

    protected string PathOf(string name) => Path.Combine(node.Folder.FullName, $"{Topic}.{name}");

    protected async Task CreateTopicAsync(Dictionary<string, string?>? settings = null)
    {
        await Kafka.Admin.CreateTopicsAsync([new(Topic, 1, 1) { Configs = settings ?? [] }]);
        await Kafka.SettleAsync();
    }

    /// <summary>Creates the topic, and returns the id of its value's schema.</summary>
    protected async Task<int> CreateAsync(string schema, string type = "AVRO")
    {
        await CreateTopicAsync();
        return (await Calls.RegisterAsync($"{Topic}-value", schema, type)).Id;
    }

    protected async Task ProduceAsync(byte[] value, params RecordHeader[] headers) =>
        await ProduceAsync(new ProducerRecord(Topic, null, value, Headers: headers));

    protected async Task ProduceAsync(ProducerRecord record)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = Kafka.BootstrapServers, LingerMs = 0 });
        await producer.ProduceAsync(record);
    }

    protected async Task<string[]> StoredAsync() =>
        [.. (await Kafka.RecordsAsync(Topic)).Select(static record => Convert.ToHexString(record.Value!.Value.Span))];

    protected Task<string> ProduceV2Async(string format, object body) =>
        Calls.SendAsync(HttpMethod.Post, $"rest/topics/{Topic}", body, $"application/vnd.kafka.{format}.v2+json");

    protected async Task<string> ProduceV3Async(object value, object? key = null)
    {
        var cluster = (await Calls.GetAsync("rest/v3/clusters")).GetProperty("data")[0].GetProperty("cluster_id");
        return await Calls.SendAsync(HttpMethod.Post, $"rest/v3/clusters/{cluster}/topics/{Topic}/records", new { key, value });
    }

    protected async Task<string> ProduceInConsoleAsync(object message)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = Kafka.Nodes[0].HttpAddress };
        var session = JsonElement.Parse(await http.GetStringAsync("api/v1/session"));
        http.DefaultRequestHeaders.Add("X-CSRF-Token", $"{session.GetProperty("csrf")}");
        using var body = new StringContent(JsonSerializer.Serialize(message), Encoding.UTF8, "application/json");
        using var response = await http.PostAsync($"api/v1/topics/{Topic}/messages", body);
        return await response.Content.ReadAsStringAsync();
    }

    protected async Task<string[]> ShownAsync(string field = "value", string filter = "")
    {
        var path = $"api/v1/topics/{Topic}/messages?from=beginning&filter={Uri.EscapeDataString(filter)}";
        JsonElement page = default;
        await Eventually.Holds(async () => $"{(page = await Calls.GetAsync(path)).GetProperty("stopped")}" == "end");
        return [.. page.GetProperty("records").EnumerateArray().Select(record => $"{record.GetProperty(field).GetProperty("text")}")];
    }

    protected async Task<string[]> FetchAsync(string format) =>
    [
        .. (await Calls.GetAsync($"rest/topics/{Topic}/partitions/0/records?format={format}&timeout=30000"))
            .GetProperty("records").EnumerateArray().Select(static record => record.GetProperty("value").GetRawText()),
    ];

    /// <summary>Creates a v2 instance at the start of the topic, and returns its path.</summary>
    protected async Task<string> AssignAsync(string format, string more = "")
    {
        var instance = $"rest/consumers/{Topic}/instances/c";
        await Calls.PostAsync($"rest/consumers/{Topic}", $$"""{"name":"c","format":"{{format}}","auto.offset.reset":"earliest"{{more}}}""");
        await Calls.SendAsync(HttpMethod.Post, $"{instance}/assignments",
            new { partitions = new[] { new { topic = Topic, partition = 0 } } });
        return instance;
    }

    /// <summary>Returns the first response that is not an empty page.</summary>
    protected async Task<JsonElement> PollAsync(string instance)
    {
        JsonElement page = default;
        await Eventually.Holds(async () => $"{page = await Calls.GetAsync($"{instance}/records")}" != "[]");
        return page;
    }

    /// <summary>Returns the lines of a command's output, or its errors if it fails.</summary>
    protected async Task<string[]> RunAsync(string[] command, string input = "")
    {
        using StringWriter output = new() { NewLine = "\n" }, error = new();
        var context = new CommandContext(() => new MemoryStream(Encoding.UTF8.GetBytes(input)), output, error, false, false);
        string[] connection = ["--bootstrap-server", Kafka.BootstrapServers, "--schema-registry", Kafka.SchemaRegistryUrl];
        return await CommandLine.RunAsync([.. command, .. connection], context) == 0
            ? $"{output}".Split('\n', StringSplitOptions.RemoveEmptyEntries)
            : [$"failed: {error}{output}"];
    }

    protected Task<string[]> SqlAsync(string statement) =>
        RunAsync(["sql", "--json", "--from-beginning", "--sql-url", $"{new Uri(Kafka.Nodes[0].HttpAddress, "sql")}", "-e", statement]);
}

using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Pipelines;

/// <summary>Nodes whose connectors have names, commit often and restart quickly.</summary>
internal sealed class PipelineNode(TestKafka kafka) : IAsyncDisposable
{
    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

    public TestKafka Kafka => kafka;

    /// <summary>Gets or sets the node that receives the requests, from 0.</summary>
    public int Target { get; set; }

    public static async Task<PipelineNode> StartAsync(Action<TestKafkaOptions>? change = null) => new(await TestKafka.StartAsync(options =>
    {
        options.Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Config("connect.restart-backoff", "50ms")
            .Config("connect.offset-flush-interval", "100ms").Http = true;
        change?.Invoke(options);
    }));

    /// <param name="settings">Pairs of name=value, separated by white space. Later ones win.</param>
    public static Dictionary<string, string?> Parse(string settings) => settings.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
        .Select(pair => pair.Split('=', 2)).Reverse().DistinctBy(pair => pair[0]).ToDictionary(pair => pair[0], string? (pair) => pair[1]);

    public void LogIn(string user) =>
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:secret")));

    public async Task<string> SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(kafka.Nodes[Target].HttpAddress, $"connect/connectors/{path}"));
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    public async Task<JsonNode> GetAsync(string path) => JsonNode.Parse(await SendAsync(HttpMethod.Get, path))!;

    public async Task CreateAsync(string name, Dictionary<string, string?> settings) =>
        Assert.Null((string?)JsonNode.Parse(await SendAsync(HttpMethod.Put, $"{name}/config", settings))!["message"]);

    /// <summary>Returns the state of a connector's first task, followed by its trace.</summary>
    public async Task<string> StatusAsync(string name) =>
        (await GetAsync($"{name}/status"))["tasks"] is JsonArray and [{ } task, ..] ? $"{task["state"]} {task["trace"]}".Trim() : "";

    public async Task ProduceAsync(string topic, string value)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        await producer.ProduceAsync(new(topic, null, value));
    }

    public ValueTask DisposeAsync()
    {
        http.Dispose();
        return kafka.DisposeAsync();
    }
}

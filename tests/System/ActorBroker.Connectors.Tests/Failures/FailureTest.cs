using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Harness.Servers;
using ActorBroker.Testing;

namespace ActorBroker.Connectors.Tests.Failures;

/// <summary>PostgreSQL, and a node that restarts tasks quickly and commits only when it must. Tests restart both.</summary>
[CollectionDefinition(nameof(FailureServers))]
public sealed class FailureServers : ICollectionFixture<FailureServers>, IAsyncLifetime
{
    public PostgresServer Postgres { get; private set; } = null!;

    public TestKafka Kafka { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Postgres = await PostgresServer.StartAsync();
        Kafka = await TestKafka.StartAsync(static options => options.Config("connect.offset-partitions", "1")
            .Config("connect.status-partitions", "1").Config("connect.restart-backoff", "20ms")
            .Config("connect.restart-backoff-max", "200ms").Config("connect.offset-flush-interval", "1h")
            .Config("connect.offset-flush-timeout", "1m")
            .Config("connect.task-shutdown-timeout", "1m").Config("connect.request-timeout", "2m").Http = true);
    }

    public async Task DisposeAsync()
    {
        await Kafka.DisposeAsync();
        await Postgres.DisposeAsync();
    }
}

/// <summary>Gives each test a database, and a connector of the same name with JSON converters without schemas.</summary>
[Collection(nameof(FailureServers))]
[Trait("Category", "Server")]
public abstract class FailureTest(FailureServers servers) : IAsyncLifetime
{
    protected const string Halted = "There is no automatic restart";

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    private readonly Dictionary<string, string> settings = [];

    protected FailureServers Servers => servers;

    protected string Name { get; private set; } = "";

    protected string[] Jdbc => [$"connection.url=jdbc:postgresql://127.0.0.1:{servers.Postgres.Port}/{Name}", "connection.user=postgres"];

    public async Task InitializeAsync() => Name = await servers.Postgres.CreateDatabaseAsync();

    public Task DisposeAsync() => SendAsync(HttpMethod.Delete, "");

    protected async Task<string> SqlAsync(string script) => (await servers.Postgres.SqlAsync(Name, script)).Trim();

    /// <summary>Creates the connector, or changes some of its settings.</summary>
    protected Task SetAsync(params string[] changes)
    {
        string[] converters =
            ["key.converter=JsonConverter", "key.converter.schemas.enable=false", "value.converter=JsonConverter",
                "value.converter.schemas.enable=false"];
        foreach (var pair in converters.Concat(changes).Select(static change => change.Split('=', 2)))
        {
            settings[pair[0]] = pair[1];
        }

        return SendAsync(HttpMethod.Put, "/config", settings);
    }

    protected async Task SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, UrlOf(path)) { Content = body is null ? null : JsonContent.Create(body) };
        using var response = await Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until the task has a state, and a trace with a text or no trace. Returns the trace's first line.</summary>
    protected async Task<string> UntilTaskAsync(string state, string? text = null)
    {
        JsonNode? task = null;
        await Eventually.Holds(
            async () =>
            {
                using var response = await Http.GetAsync(UrlOf("/tasks/0/status"));
                task = await response.Content.ReadFromJsonAsync<JsonNode>();
                return (string?)task!["state"] == state
                    && (text is null ? task["trace"] is null : $"{task["trace"]}".Contains(text, StringComparison.Ordinal));
            },
            $"the task is {state} with {text}",
            () => $"{task}");
        return $"{task!["trace"]}".Split('\n')[0];
    }

    protected async Task<bool> IsTaskPlacedAsync() => await FindRestartsAsync() is not null;

    protected async Task<int> CountRestartsAsync() => await FindRestartsAsync() ?? 0;

    protected async Task ProduceAsync(IEnumerable<string> values)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = servers.Kafka.BootstrapServers });
        await Task.WhenAll(values.Select(value => producer.ProduceAsync(new ProducerRecord(Name, null, value) { Partition = 0 })));
    }

    /// <summary>Returns the field <c>id</c> of each row in a topic.</summary>
    protected async Task<int[]> IdsAsync(string topic) => (await servers.Kafka.Admin.ListTopicsAsync()).Any(one => one.Name == topic)
        ? [.. (await servers.Kafka.RecordsAsync(topic))
            .Select(static record => (int)JsonNode.Parse(record.KeyText ?? record.ValueText!)!["id"]!)]
        : [];

    protected Task UntilIdAsync(string topic, int id) =>
        Eventually.Holds(async () => (await IdsAsync(topic)).Contains(id), $"{topic} has row {id}");

    private async Task<int?> FindRestartsAsync() =>
        (int?)(await Http.GetFromJsonAsync<JsonNode>(UrlOf("/metrics")))!["tasks"]!.AsArray().FirstOrDefault()?["restarts"];

    private Uri UrlOf(string path) => new(servers.Kafka.Nodes[0].HttpAddress!, $"connect/connectors/{Name}{path}");
}

using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;

namespace ActorBroker.Guarantees.Ports;

internal abstract class HttpPortClient(string title, Abilities abilities) : PortClient(title, "HTTP", abilities)
{
    protected const Abilities Messages = Abilities.Passwords | Abilities.Messages;

    protected HttpClient Http { get; private set; } = null!;

    public override Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        Http = Own(new HttpClient(new SocketsHttpHandler { UseProxy = false, MaxConnectionsPerServer = 1 }));
        Http.BaseAddress = new($"http://{Host}:{port}");
        Http.DefaultRequestHeaders.Add("User-Agent", ClientId);
        Http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", login switch
        {
            { IsKey: true } => login.Signature,
            { Jwt: { } token } => $"Bearer {token}",
            _ => $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{login.User}:{login.Secret}"))}",
        });
        return Task.CompletedTask;
    }

    protected async Task<string> CallAsync(string method, string path, object? body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(new(method), path);
        request.Content = body is null or HttpContent ? (HttpContent?)body : JsonContent.Create(body);
        using var response = await Http.SendAsync(request, cancellation);
        var text = await response.Content.ReadAsStringAsync(cancellation);
        return response.IsSuccessStatusCode ? text : throw new HttpRequestException($"{(int)response.StatusCode} for {path}: {text}");
    }

    /// <summary>Repeats a call until its response has a message.</summary>
    protected async Task PollAsync(string method, string path, object? body, CancellationToken cancellation)
    {
        while (!(await CallAsync(method, path, body, cancellation)).Contains("xxx", StringComparison.Ordinal))
        {
            await Task.Delay(Flow.Backoff, cancellation);
        }
    }
}

internal class RestClient(string title, string prefix, Abilities abilities) : HttpPortClient(title, abilities)
{
    private int position;

    public RestClient()
        : this("REST", "", Messages)
    {
    }

    public override Task UseAsync(string body, CancellationToken cancellation) =>
        CallAsync("POST", $"{prefix}/topics/{Target}/records", body, cancellation);

    public override Task ReadAsync(CancellationToken cancellation) =>
        PollAsync("GET", $"{prefix}/topics/{Target}/partitions/0/records?offset={position++}&max_records=1", null, cancellation);
}

/// <summary>Writes through the console's own API, and reads through REST on the same port.</summary>
internal sealed class ConsoleClient() : RestClient("Console", "/rest", Messages | Abilities.CreatesTopics)
{
    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        await base.OpenAsync(port, login, cancellation);
        var session = JsonNode.Parse(await CallAsync("GET", "/api/v1/session", null, cancellation))!;
        Http.DefaultRequestHeaders.Add("X-CSRF-Token", (string?)session["csrf"]);
    }

    public override Task UseAsync(string body, CancellationToken cancellation) =>
        CallAsync("POST", $"/api/v1/topics/{Target}/messages", new { value = body }, cancellation);

    public override Task CreateAsync(string name, CancellationToken cancellation) =>
        CallAsync("POST", "/api/v1/topics", new { name, partitions = 1 }, cancellation);
}

internal sealed class RegistryClient() : HttpPortClient("Schema registry", Abilities.Passwords)
{
    public override Task UseAsync(string body, CancellationToken cancellation) =>
        CallAsync("POST", $"/subjects/{Target}-value/versions", new { schema = "\"string\"" }, cancellation);
}

internal sealed class ConnectClient() : HttpPortClient("Connect", Abilities.Passwords)
{
    public override Task UseAsync(string body, CancellationToken cancellation) => CallAsync("GET", "/connectors", null, cancellation);
}

internal sealed class SqlClient() : HttpPortClient("SQL", Messages | Abilities.CreatesTopics)
{
    private bool hasStream;

    public override async Task UseAsync(string body, CancellationToken cancellation)
    {
        await (hasStream ? Task.CompletedTask : CreateAsync(Target, cancellation));
        hasStream = true;
        await CallAsync("POST", "/ksql", new { ksql = $"INSERT INTO {Target} (id) VALUES ('{body}');" }, cancellation);
    }

    public override Task ReadAsync(CancellationToken cancellation) =>
        PollAsync("POST", "/query", new { ksql = $"SELECT id FROM {Target};" }, cancellation);

    public override Task CreateAsync(string name, CancellationToken cancellation) => CallAsync(
        "POST",
        "/ksql",
        new { ksql = $"CREATE STREAM IF NOT EXISTS {name} (id STRING) WITH (kafka_topic='{name}', partitions=1, value_format='JSON');" },
        cancellation);
}

internal sealed class ManagementClient()
    : HttpPortClient("RabbitMQ's management API", Messages | Abilities.CreatesQueues | Abilities.UsesQueue)
{
    public override Task UseAsync(string body, CancellationToken cancellation) => CallAsync(
        "POST",
        "/api/exchanges/%2F/amq.default/publish",
        new { properties = new { }, routing_key = Target, payload = body, payload_encoding = "string" },
        cancellation);

    public override Task ReadAsync(CancellationToken cancellation) => PollAsync(
        "POST", $"/api/queues/%2F/{Target}/get", new { count = 1, ackmode = "ack_requeue_false", encoding = "auto" }, cancellation);

    public override Task CreateAsync(string name, CancellationToken cancellation) =>
        CallAsync("PUT", $"/api/queues/%2F/{name}", new { durable = true }, cancellation);

    /// <summary>Creates an Event Grid topic with the pull subscription <c>all</c>.</summary>
    public Task CreateEventGridAsync(string topic, CancellationToken cancellation) => CallAsync(
        "POST", "/api/event-grid", new object[] { new { topic }, new { topic, subscription = "all", pull = true } }, cancellation);
}

internal sealed class AdministrationClient() : HttpPortClient("Azure's administration API", Abilities.Keys | Abilities.CreatesQueues)
{
    private const string Queue = """
        <entry xmlns="http://www.w3.org/2005/Atom"><content type="application/xml">
          <QueueDescription xmlns="http://schemas.microsoft.com/netservices/2010/10/servicebus/connect"/>
        </content></entry>
        """;

    public override Task UseAsync(string body, CancellationToken cancellation) => CallAsync("GET", $"/{Target}", null, cancellation);

    public override Task CreateAsync(string name, CancellationToken cancellation) =>
        CallAsync("PUT", $"/{name}", new StringContent(Queue, Encoding.UTF8, "application/atom+xml"), cancellation);
}

internal sealed class MessagePostClient()
    : HttpPortClient("Azure's HTTP send", Abilities.Keys | Abilities.Messages | Abilities.UsesQueue | Abilities.OnlyWrites)
{
    public override Task UseAsync(string body, CancellationToken cancellation) =>
        CallAsync("POST", $"/{Target}/messages", new StringContent(body), cancellation);
}

internal sealed class EventGridClient() : HttpPortClient("Event Grid", Abilities.Keys | Abilities.Messages)
{
    public override string TopicOf(string target) => $"queue.{target}.event-grid";

    public override async Task OpenAsync(int port, Login login, CancellationToken cancellation)
    {
        await base.OpenAsync(port, login, cancellation);
        Http.DefaultRequestHeaders.Authorization = login.Jwt is { } token ? new("Bearer", token) : new("SharedAccessKey", login.Secret);
    }

    public override Task UseAsync(string body, CancellationToken cancellation) => CallAsync(
        "POST", $"/topics/{Target}:publish", new { id = "1", source = "s", type = "t", specversion = "1.0", data = body }, cancellation);

    public override Task ReadAsync(CancellationToken cancellation) =>
        PollAsync("POST", $"/topics/{Target}/eventsubscriptions/all:receive", null, cancellation);
}

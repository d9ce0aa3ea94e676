using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Testing;

namespace ActorBroker.Connect.Tests.Herding;

public sealed record WorkerReply(int Status, string Text, Uri? Location)
{
    public JsonNode Json => JsonNode.Parse(Text)!;

    public WorkerReply Expect(int status, string part = "")
    {
        Assert.True(Status == status && Text.Contains(part, StringComparison.Ordinal), $"Expected {status} {part}, got {Status} {Text}");
        return this;
    }
}

/// <summary>A client of a worker's REST API.</summary>
public sealed class WorkerApi(string url, string? login = null)
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromMinutes(3) };

    public WorkerApi(TestNode node, string? login = null)
        : this($"{node.HttpAddress}connect", login)
    {
    }

    /// <summary>Configures a worker that commits and restarts quickly, and may use the files in a directory.</summary>
    public static TestKafkaOptions Configure(TestKafkaOptions options, DirectoryInfo files)
    {
        options.Http = true;
        return options.Config("connect.allowed-paths", files.FullName).Config("connect.providers.allowed-paths", files.FullName)
            .Config("connect.offset-partitions", "1").Config("connect.status-partitions", "1").Config("connect.request-timeout", "2m")
            .Config("connect.offset-flush-interval", "100ms").Config("connect.restart-backoff", "50ms")
            .Config("connect.offset-flush-timeout", "1m").Config("connect.task-shutdown-timeout", "1m")
            .Config("connect.restart-backoff-max", "1s").Config("connect.defaults", "value.converter=StringConverter");
    }

    /// <summary>Returns the JSON for settings that are written as name=value.</summary>
    public static string Settings(params string[] settings) => new JsonObject(
        settings.Select(static setting => setting.Split('=', 2)).Select(static pair => KeyValuePair.Create(pair[0], (JsonNode?)pair[1])))
        .ToJsonString();

    public static async Task ExpectValuesAsync(TestKafka kafka, string topic, params string[] values)
    {
        await kafka.ExpectAsync(topic, record => record.ValueText == values[^1], Eventually.Deadline, committed: true);
        Assert.Equal(values, (await kafka.RecordsAsync(topic, committed: true)).Select(static record => record.ValueText));
    }

    public async Task<WorkerReply> SendAsync(
        string method, string path, string? body = null, string? type = null, Encoding? encoding = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), url + path);
        request.Content = body is null ? null : new StringContent(body, encoding, type ?? "application/json");
        request.Headers.Authorization = login is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
        using var response = await Http.SendAsync(request);
        return new((int)response.StatusCode, await response.Content.ReadAsStringAsync(), response.Headers.Location);
    }

    public Task<WorkerReply> GetAsync(string path) => SendAsync("GET", path);

    public Task<WorkerReply> PutAsync(string connector, params string[] settings) =>
        SendAsync("PUT", $"/connectors/{connector}/config", Settings(settings));

    public Task<WorkerReply> PutSourceAsync(string connector, string file, string topic) =>
        PutAsync(connector, "connector.class=FileStreamSource", $"file={file}", $"topic={topic}");

    public async Task<WorkerReply> UntilAsync(string path, Func<WorkerReply, bool> condition)
    {
        WorkerReply reply = null!;
        await Eventually.Holds(async () => (reply = await GetAsync(path)).Status == 200 && condition(reply), path, () => reply.Text);
        return reply;
    }

    public Task<WorkerReply> UntilAsync(string path, string part) =>
        UntilAsync(path, reply => reply.Text.Contains(part, StringComparison.Ordinal));

    public Task<WorkerReply> UntilTaskAsync(string connector, string state) =>
        UntilAsync($"/connectors/{connector}/tasks/0/status", $"\"state\":\"{state}\"");
}

using System.Net.Http.Json;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Sql.Service.Tests.Persistent;

/// <summary>Sends statements to one node as one user.</summary>
internal sealed class StatementClient(TestNode node, string? user = null)
{
    public const string CommandTopic = "_confluent-ksql-actorbroker__command_topic";
    public const string GroupPrefix = "_confluent-ksql-actorbroker_query_";

    public static HttpClient Http { get; } = new() { Timeout = TimeSpan.FromMinutes(3) };

    public static TestKafkaOptions Configure(TestKafkaOptions options)
    {
        options.Http = true;
        return options.Config("sql.request-timeout", "2m").Config("sql.restart-backoff", "100ms").Config("sql.restart-backoff-max", "2s");
    }

    /// <summary>Returns a statement that declares a stream and creates its topic, which has the same name.</summary>
    public static string Stream(string name, int partitions = 1) =>
        $"CREATE STREAM {name} (K STRING KEY, V INT) WITH (KAFKA_TOPIC='{name}', VALUE_FORMAT='JSON', PARTITIONS={partitions});";

    public static ProducerRecord Row(string topic, string key, object value) =>
        new(topic, Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes($$"""{"V":{{value}}}"""));

    public Task<HttpResponseMessage> PostAsync(string path, object body) => CallAsync(HttpMethod.Post, path, JsonContent.Create(body));

    public async Task<JsonNode> GetAsync(string path)
    {
        using var response = await CallAsync(HttpMethod.Get, path, null);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    private async Task<HttpResponseMessage> CallAsync(HttpMethod method, string path, HttpContent? content)
    {
        using var request = new HttpRequestMessage(method, $"{node.HttpAddress}sql{path}") { Content = content };
        request.Headers.Authorization = user is null ? null : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:pw")));
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public async Task<(int Status, string Text)> SendAsync(string ksql, string path = "/ksql")
    {
        var streamsProperties = new Dictionary<string, string> { ["commit.interval.ms"] = "20" };
        using var response = await PostAsync(path, new { ksql, streamsProperties });
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<string> RunAsync(string sql, int status = 200, string path = "/ksql")
    {
        var response = await SendAsync(sql, path);
        Assert.True(response.Status == status, $"{sql} returned {response}");
        return response.Text;
    }

    /// <summary>Waits until the query that writes a sink meets a condition, and returns its row of SHOW QUERIES.</summary>
    public async Task<JsonNode> QueryOfAsync(string sink, Func<JsonNode, bool>? condition = null)
    {
        JsonNode? found = null;
        await Eventually.Holds(
            async () =>
            {
                var (status, text) = await SendAsync("SHOW QUERIES;");
                found = status != 200 ? null : JsonNode.Parse(text)![0]!["queries"]!.AsArray()
                    .SingleOrDefault(query => $"{query!["id"]}".Contains($"_{sink}_", StringComparison.Ordinal));
                return found is not null && condition?.Invoke(found) != false;
            },
            $"the query of {sink} meets the condition",
            () => $"{found}");
        return found!;
    }
}

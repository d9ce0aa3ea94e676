using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Testing;

namespace ActorBroker.Mirroring.Tests.Standby;

/// <summary>What users do with the services of a test cluster.</summary>
internal static class ServiceCalls
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    public static async Task<(int Status, JsonNode? Body)> HttpAsync(
        this TestKafka cluster, HttpMethod method, string path, object? body = null, int node = 0)
    {
        using var request = new HttpRequestMessage(method, new Uri(cluster.Nodes[node].HttpAddress, path));
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text == "" ? null : JsonNode.Parse(text));
    }

    public static async Task<JsonNode?> OkAsync(this TestKafka cluster, HttpMethod method, string path, object? body = null, int node = 0)
    {
        var (status, response) = await cluster.HttpAsync(method, path, body, node);
        Assert.True(status < 300, $"{method} {path} returned {status}: {response}");
        return response;
    }

    public static async Task<JsonNode> SqlAsync(this TestKafka cluster, string statement)
    {
        var streamsProperties = new Dictionary<string, string>
        {
            ["processing.guarantee"] = "exactly_once_v2", ["auto.offset.reset"] = "earliest",
        };
        return (await cluster.OkAsync(HttpMethod.Post, "sql/ksql", new { ksql = statement, streamsProperties }))![0]!;
    }

    public static Task AddConnectorAsync(this TestKafka cluster, string name, string type, string file, string topic) => cluster.OkAsync(
        HttpMethod.Put, $"connect/connectors/{name}/config",
        new Dictionary<string, string>
        {
            ["connector.class"] = type,
            ["file"] = file,
            [type == "FileStreamSink" ? "topics" : "topic"] = topic,
            ["key.converter"] = "org.apache.kafka.connect.storage.StringConverter",
            ["value.converter"] = "org.apache.kafka.connect.storage.StringConverter",
        });

    public static Task ExpectConnectorAsync(this TestKafka cluster, string name, string state) => Eventually.Holds(
        async () => (string?)(await cluster.HttpAsync(HttpMethod.Get, $"connect/connectors/{name}/status")).Body?["connector"]?["state"]
            == state,
        $"{name} is {state}");

    public static async Task SendAsync(this TestKafka cluster, string topic, params byte[][] values)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = cluster.BootstrapServers });
        await Task.WhenAll(values.Select(value =>
            producer.ProduceAsync(new ProducerRecord(topic, default(ReadOnlyMemory<byte>?), value, 0))));
    }

    public static Task OrderAsync(this TestKafka cluster, int count, string item = "tea") =>
        cluster.SendAsync("orders", [.. Enumerable.Repeat(System.Text.Encoding.UTF8.GetBytes($$"""{"item":"{{item}}"}"""), count)]);

    /// <summary>Waits until the table TOTALS has exactly the given rows, as "tea=3 cake=1".</summary>
    public static Task ExpectTotalsAsync(this TestKafka cluster, string expected)
    {
        var found = "";
        return Eventually.Holds(
            async () => expected == (found = string.Join(' ', (await cluster.RecordsAsync("TOTALS", committed: true))
                .GroupBy(static record => record.KeyText, static (_, records) => records.Last())
                .Where(static last => last.Value is not null)
                .Select(static last => $"{last.KeyText}={JsonNode.Parse(last.ValueText!)!["N"]}"))),
            $"the totals are {expected}", () => found);
    }

    public static async Task<long?> CommittedAsync(this TestKafka cluster, string group, string topic) =>
        (await cluster.Admin.ListGroupOffsetsAsync(group)).FirstOrDefault(one => one.Partition == new TopicPartition(topic, 0))?.Offset;
}

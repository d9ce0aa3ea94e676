using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Amqp.Tests.Management;
using ActorBroker.Azure.Tests.Administration;
using Azure;
using Azure.Core.Pipeline;
using Azure.Messaging.EventGrid;

namespace ActorBroker.Azure.Tests.EventGrid;

/// <summary>An Event Grid topic with a unique name. In its JSON arguments, single quotes are double quotes.</summary>
internal sealed class TestTopic(AzureCluster cluster) : IAsyncDisposable
{
    private readonly HttpClient http = cluster.CreateHttp();

    public string Name { get; } = AzureCluster.UniqueName("t");

    public ManagementUser Management { get; } = new(cluster.Amqp, $"{AzureCluster.Admin}:{AzureClusters.Password}") { VirtualHost = "/" };

    public static async Task<TestTopic> CreateAsync(AzureCluster cluster, string? schema = null)
    {
        var topic = new TestTopic(cluster);
        Assert.Equal("created", $"{(await topic.DeclareAsync(schema is null ? "" : $"'inputSchema':'{schema}'"))["result"]}");
        return topic;
    }

    public static EventGridEvent Event(string id, object? data = null) =>
        new($"orders/{id}", "Order.Paid", "2.0", data ?? new { }) { Id = id };

    public Uri EndpointOf(int node = 0) => new(cluster.Kafka.Nodes[node].EventGridAddress, $"{Name}/api/events");

    public EventGridPublisherClientOptions Options() => new() { Transport = new HttpClientTransport(http), Retry = { MaxRetries = 0 } };

    public EventGridPublisherClient Publisher(int node = 0, string? key = null) =>
        new(EndpointOf(node), new AzureKeyCredential(key ?? AzureCluster.KeyOf(AzureCluster.Admin)), Options());

    public Task PublishAsync(params string[] ids) => Publisher().SendEventsAsync(ids.Select(static id => Event(id)));

    public async Task<JsonNode> DeclareAsync(string fields) =>
        (await Management.ExpectAsync(200, "POST event-grid", $"[{{'topic':'{Name}',{fields}}}]"))["entities"]![0]!;

    public async Task SubscribeAsync(string name, string fields)
    {
        var result = await DeclareAsync($"'subscription':'{name}',{fields}");
        Assert.True($"{result["result"]}" != "rejected", $"{result["detail"]}");
    }

    public string QueueOf(string subscription) => $"queues/@/{Name}.event-grid%2Fsubscriptions%2F{subscription}";

    public async Task<JsonArray> WaitForDeadLettersAsync(string subscription, int count)
    {
        JsonArray letters = [];
        await Eventually.Holds(async () =>
            (letters = (await Management.GetAsync($"{QueueOf(subscription)}/peek?subqueue=dead-letters&count=1000")).AsArray())
                .Count >= count);
        return letters;
    }

    public Task WaitForCountAsync(string subscription, string state, int count) =>
        Eventually.Holds(async () => (int?)(await Management.GetAsync(QueueOf(subscription)))["service_bus"]!["counts"]?[state] == count);

    /// <param name="path">In it, @ is the topic's name. The admin's key is used unless a header has a credential.</param>
    public async Task<(int Status, JsonNode? Body)> PostAsync(
        string path, string body = "", string type = "application/json", int node = 0, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(
            HttpMethod.Post, new Uri(cluster.Kafka.Nodes[node].EventGridAddress, path.Replace("@", Name)))
        {
            Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body.Replace('\'', '"'))) { Headers = { { "Content-Type", type } } },
        };
        var hasCredential = Array.Exists(headers, static one => one.Name is "Authorization" or ['a', 'e', 'g', ..]);
        foreach (var (name, value) in hasCredential ? headers : [.. headers, ("aeg-sas-key", AzureCluster.KeyOf(AzureCluster.Admin))])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using var response = await http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync() is { Length: > 0 } text ? JsonNode.Parse(text) : null);
    }

    public async ValueTask DisposeAsync()
    {
        await Management.SendAsync($"DELETE queues/@/{Name}.event-grid");
        Management.Dispose();
        http.Dispose();
    }
}

using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.Upgrade.Services;

/// <summary>Accesses a cluster's topics, and the HTTP services of its first node.</summary>
internal sealed class ServiceClient(Nodes nodes) : IDisposable
{
    /// <summary>The number of records in a round of input.</summary>
    public const int RoundSize = 6;

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = nodes.HttpAddress };

    public string Bootstrap => nodes.Bootstrap;

    /// <summary>Returns the input of a round. Its keys are those of the other rounds, so that aggregates continue.</summary>
    public static IEnumerable<(string Key, string Value)> InputOf(int round) =>
        Enumerable.Range((round - 1) * RoundSize, RoundSize).Select(static number => ($"key-{number % 2}", $"{number}"));

    public static IEnumerable<(string Key, string Value)> InputUpTo(int rounds) => Enumerable.Range(1, rounds).SelectMany(InputOf);

    public async Task CreateTopicAsync(string topic, Dictionary<string, string?>? configs = null)
    {
        await using var admin = new KafkaAdmin(new ClientOptions { BootstrapServers = Bootstrap });
        (await admin.CreateTopicsAsync([new NewTopic(topic, 1, (short)nodes.Count) { Configs = configs ?? [] }]))[0].ThrowIfFailed();
    }

    /// <summary>Writes each record as a separate batch.</summary>
    public async Task ProduceAsync(string topic, IEnumerable<(string Key, string Value)> records)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Bootstrap });
        foreach (var (key, value) in records)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, key, value));
        }
    }

    public Task<List<ConsumeResult>> ConsumeAsync(string topic) => Kept.KeptView.ConsumeAllAsync(Bootstrap, topic, CancellationToken.None);

    public Task<JsonNode> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    /// <exception cref="HttpRequestException">The service is unreachable, or returned an error.</exception>
    public async Task<JsonNode> SendAsync(HttpMethod method, string path, object? body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode
            ? JsonNode.Parse(text is "" ? "{}" : text)!
            : throw new HttpRequestException($"{method} {path} returned {(int)response.StatusCode}: {text}");
    }

    public void Dispose() => http.Dispose();
}

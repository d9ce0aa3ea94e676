using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Model;

namespace ActorBroker.FaultHarness;

/// <summary>Accesses a cluster's topics, and the HTTP services of one node.</summary>
/// <param name="user">The user of producers, consumers and HTTP requests. The default is the cluster's operator.</param>
internal sealed class ServiceClient(Nodes nodes, int node = 1, Credentials? user = null) : IDisposable
{
    /// <summary>The number of records in a round of input.</summary>
    public const int RoundSize = 6;

    private readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
    {
        BaseAddress = nodes.HttpAddressOf(node),
        DefaultRequestHeaders = { Authorization = (user ?? nodes.Operator).Http },
    };

    public ClientSecurity? Security => (user ?? nodes.Operator).Kafka;

    public string Bootstrap => nodes.Bootstrap;

    /// <summary>Returns the input of a round. Its keys are those of the other rounds, so that aggregates continue.</summary>
    public static IEnumerable<(string Key, string Value)> InputOf(int round) =>
        Enumerable.Range((round - 1) * RoundSize, RoundSize).Select(static number => ($"key-{number % 2}", $"{number}"));

    public static IEnumerable<(string Key, string Value)> InputUpTo(int rounds) => Enumerable.Range(1, rounds).SelectMany(InputOf);

    /// <summary>Returns all committed records of a topic.</summary>
    /// <param name="awaitsMarkers">Whether to wait for the transactions that are open now, which hide all later records.</param>
    public static async Task<List<ConsumeResult>> ConsumeAllAsync(
        string bootstrap, string topic, CancellationToken cancellation, ClientSecurity? security = null, Action? onRecord = null,
        bool awaitsMarkers = false)
    {
        await using var consumer = new KafkaConsumer(new ConsumerOptions
        {
            BootstrapServers = bootstrap,
            Security = security,
            ReadCommitted = true,
            AutoOffsetReset = AutoOffsetReset.Earliest,
        });
        var described = await consumer.PartitionsOfAsync(topic, cancellation);
        TopicPartition[] partitions = [.. described.Select(partition => new TopicPartition(topic, partition.Partition))];
        await using var uncommitted = new KafkaConsumer(new ConsumerOptions { BootstrapServers = bootstrap, Security = security });
        var ends = await (awaitsMarkers ? uncommitted : consumer).EndOffsetsAsync(partitions, cancellation);
        consumer.Assign(partitions);
        var records = new List<ConsumeResult>();
        while (partitions.Any(partition => (consumer.PositionOf(partition) ?? 0) < ends[partition]))
        {
            if (await consumer.ConsumeAsync(TimeSpan.FromMilliseconds(100), cancellation) is { } record)
            {
                records.Add(record);
                onRecord?.Invoke();
            }
        }

        return records;
    }

    public KafkaAdmin CreateAdmin() => nodes.CreateAdmin();

    /// <summary>Runs an <c>actorbroker</c> command as the operator, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">The command failed.</exception>
    public string Run(string program, params string[] arguments)
    {
        var (isDone, output) = CommandLine.Run(program, Bootstrap, [.. arguments, .. nodes.Operator.Arguments]);
        return isDone ? output : throw new InvalidOperationException($"Failed to run '{string.Join(' ', arguments)}': {output}");
    }

    public async Task CreateTopicAsync(string topic, Dictionary<string, string?>? configs = null, int partitions = 1)
    {
        await using var admin = CreateAdmin();
        var replicas = (short)Math.Min(3, nodes.Count);
        var results = await admin.CreateTopicsAsync([new NewTopic(topic, partitions, replicas) { Configs = configs ?? [] }]);
        results[0].ThrowIfFailed();
    }

    /// <summary>Writes each record as a separate batch.</summary>
    public async Task ProduceAsync(string topic, IEnumerable<(string Key, string Value)> records)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = Bootstrap, Security = Security });
        foreach (var (key, value) in records)
        {
            await producer.ProduceAsync(new ProducerRecord(topic, key, value));
        }
    }

    public Task<List<ConsumeResult>> ConsumeAsync(string topic, Action? onRecord = null, bool awaitsMarkers = false) =>
        ConsumeAllAsync(Bootstrap, topic, CancellationToken.None, Security, onRecord, awaitsMarkers);

    public Task<JsonNode> GetAsync(string path) => SendAsync(HttpMethod.Get, path, null);

    /// <exception cref="HttpRequestException">The service is unreachable, or returned an error.</exception>
    public async Task<JsonNode> SendAsync(HttpMethod method, string path, object? body, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode
            ? JsonNode.Parse(text is "" ? "{}" : text)!
            : throw new HttpRequestException($"{method} {path} returned {(int)response.StatusCode}: {text}");
    }

    /// <summary>Returns whether the node denies a GET request because the user has no permission.</summary>
    public async Task<bool> IsForbiddenAsync(string path)
    {
        using var response = await http.GetAsync(path);
        return response.StatusCode == HttpStatusCode.Forbidden;
    }

    public void Dispose() => http.Dispose();
}

using System.Net.Http.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Testing;

namespace ActorBroker.Amqp.Tests.Bridge;

/// <summary>One node with AMQP and HTTP, for the tests of a class.</summary>
public sealed class BridgeCluster : IAsyncLifetime
{
    public TestKafka Kafka { get; private set; } = null!;

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(static options =>
    {
        (options.Amqp, options.Http) = (true, true);
        options.Config("group.share.min.record.lock.duration.ms", "1000");
    });

    public async Task DisposeAsync() => await Kafka.DisposeAsync();
}

/// <summary>Gives each test a connection and the name of a queue.</summary>
public abstract class BridgeTest(BridgeCluster cluster) : IClassFixture<BridgeCluster>, IAsyncLifetime
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    protected TestKafka Kafka => cluster.Kafka;

    protected string Queue { get; } = TestKafka.NewName("jobs");

    /// <summary>Gets the name of the queue's topic and share group.</summary>
    protected string Topic => $"queue.{Queue}";

    private protected QueueUser User { get; private set; } = null!;

    public async Task InitializeAsync() => User = await QueueUser.ConnectAsync(Kafka);

    public async Task DisposeAsync() => await User.DisposeAsync();

    internal static async Task ProduceAsync(TestKafka kafka, string topic, params (string Key, string Value)[] records)
    {
        await using var producer = new KafkaProducer(new ProducerOptions { BootstrapServers = kafka.BootstrapServers });
        await Task.WhenAll(records.Select(record => producer.ProduceAsync(new ProducerRecord(topic, record.Key, record.Value))).ToList());
    }

    protected async Task<JsonNode> CallAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, new Uri(Kafka.Nodes[0].HttpAddress, path));
        request.Content = body is null ? null : JsonContent.Create(body);
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{path} returned {response.StatusCode}: {text}");
        return JsonNode.Parse(text)!;
    }

    protected async Task ConfigureAsync(ConfigResource resource, string name, string value) =>
        (await Kafka.Admin.AlterConfigsAsync(
            new Dictionary<ConfigResource, IReadOnlyList<ConfigChange>> { [resource] = [new(name, ConfigOperation.Set, value)] }))[0]
        .ThrowIfFailed();
}

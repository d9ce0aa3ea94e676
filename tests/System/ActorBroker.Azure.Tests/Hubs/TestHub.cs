using ActorBroker.Client;
using ActorBroker.Model;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Primitives;
using Azure.Messaging.EventHubs.Producer;

namespace ActorBroker.Azure.Tests.Hubs;

/// <summary>A new topic, and Event Hubs clients that do not retry. A node's number wraps around, so a test fits any cluster.</summary>
internal sealed class TestHub(AzureCluster cluster, string name) : IAsyncDisposable
{
    private readonly List<IAsyncDisposable> clients = [];

    public string Name => name;

    private static EventHubsRetryOptions NoRetries => new() { MaximumRetries = 0, TryTimeout = Eventually.Deadline };

    public static async Task<TestHub> CreateAsync(AzureCluster cluster, int partitions = 1, params (string Name, string? Value)[] configs)
    {
        var topic = new NewTopic(AzureCluster.UniqueName("hub"), partitions, (short)cluster.Kafka.Nodes.Count)
        {
            Configs = configs.ToDictionary(),
        };
        (await cluster.Kafka.Admin.CreateTopicsAsync([topic]))[0].ThrowIfFailed();
        await cluster.Amqp.SyncAsync();
        return new(cluster, topic.Name);
    }

    public static EventData[] Events(params IEnumerable<string> bodies) => [.. bodies.Select(static body => new EventData(body))];

    public static SendEventOptions ToPartition(string id) => new() { PartitionId = id };

    public static SendEventOptions ToKey(string? key) => new() { PartitionKey = key };

    public static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(static number => $"{number}")];

    public static async Task<List<EventData>> TakeAsync(PartitionReceiver receiver, int count = 1)
    {
        List<EventData> events = [];
        await Eventually.Holds(async () =>
        {
            events.AddRange(await receiver.ReceiveBatchAsync(count - events.Count, Eventually.Deadline));
            return events.Count == count;
        });
        return events;
    }

    public static async Task<string[]> TakeBodiesAsync(PartitionReceiver receiver, int count = 1) =>
        [.. (await TakeAsync(receiver, count)).Select(static received => received.EventBody.ToString())];

    public static async Task AssertFailsAsync(EventHubsException.FailureReason reason, Func<Task> operation) =>
        Assert.Equal(reason, (await Assert.ThrowsAsync<EventHubsException>(operation)).Reason);

    public string ConnectionString(int node = 0, string key = AzureCluster.Admin) =>
        cluster.ConnectionString(node % cluster.Kafka.Nodes.Count, key);

    public EventHubProducerClient Producer(int node = 0, string key = AzureCluster.Admin) =>
        Own(new EventHubProducerClient(ConnectionString(node, key), name, new() { RetryOptions = NoRetries, ConnectionOptions = Tls() }));

    public PartitionReceiver Receiver(
        EventPosition? start = null, int node = 1, long? epoch = null, string group = "$Default", string key = AzureCluster.Admin) =>
        Own(new PartitionReceiver(group, "0", start ?? EventPosition.Earliest, ConnectionString(node, key), name, new()
        {
            OwnerLevel = epoch, RetryOptions = NoRetries, ConnectionOptions = Tls(), TrackLastEnqueuedEventProperties = true,
        }));

    public KafkaProducer KafkaProducer(string? transactionalId = null) =>
        Own(new KafkaProducer(new() { BootstrapServers = cluster.Kafka.BootstrapServers, TransactionalId = transactionalId }));

    public Task SendAsync(params IEnumerable<string> bodies) => Producer().SendAsync(Events(bodies), ToPartition("0"));

    public Task<IReadOnlyList<ConsumeResult>> RecordsAsync() => cluster.Kafka.RecordsAsync(name);

    public async Task DeleteBeforeAsync(long offset) =>
        (await cluster.Kafka.Admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new(name, 0)] = offset }))[0].ThrowIfFailed();

    public T Own<T>(T client)
        where T : IAsyncDisposable
    {
        clients.Add(client);
        return client;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(clients.Select(static client => client.DisposeAsync().AsTask()));

    private EventHubConnectionOptions Tls() => cluster.CustomEndpoint() is { } endpoint
        ? new() { CustomEndpointAddress = endpoint, CertificateValidationCallback = cluster.TrustsCertificate }
        : new();
}

using ActorBroker.Client;
using ActorBroker.Testing;
using ClusterImage = ActorBroker.Metadata.ClusterImage;

namespace ActorBroker.Tiering.Tests;

/// <summary>An in-process cluster with a <see cref="FaultyStore"/> and short intervals.</summary>
internal sealed class TieredCluster(TestKafka kafka, FaultyStore store, bool ownsStore) : IAsyncDisposable
{
    /// <summary>The size of a value. A segment holds about ten.</summary>
    public const int ValueBytes = 100_000;

    public TestKafka Kafka => kafka;

    public FaultyStore Store => store;

    public ClusterImage Image => kafka.Nodes.First(static node => node.IsRunning).Image!;

    /// <param name="shared">The store of another cluster, or null for a new store.</param>
    public static async Task<TieredCluster> StartAsync(
        int brokers = 1, Action<TestKafkaOptions>? configure = null, FaultyStore? shared = null)
    {
        var store = new FaultyStore(shared?.Root ?? Scratch.Create("tiered-").FullName);
        var kafka = await TestKafka.StartAsync(options =>
        {
            (options.Brokers, options.RemoteStore) = (brokers, store);
            options.Config("tiering.store", store.Root).Config("tiering.task-interval", "50ms").Config("tiering.chunk-size", "262144")
                .Config("log.retention.check.interval.ms", "50").Config("tiering.delete-grace", "500ms");
            configure?.Invoke(options);
        });
        return new(kafka, store, shared is null);
    }

    public static string ValueOf(int index) => $"value-{index}".PadRight(ValueBytes, '.');

    /// <summary>Creates a tiered topic on all brokers, with segments of 1 MiB that leave the disks as soon as they are copied.</summary>
    public Task CreateTopicAsync(string name, int partitions = 1, params (string Name, string Value)[] configs)
    {
        var all = new Dictionary<string, string?>
        {
            ["remote.storage.enable"] = "true",
            ["segment.bytes"] = "1048576",
            ["local.retention.bytes"] = "1",
        };
        Array.ForEach(configs, config => all[config.Name] = config.Value);
        return kafka.Admin.CreateTopicsAsync([new NewTopic(name, partitions, (short)kafka.Nodes.Count) { Configs = all }]);
    }

    /// <summary>Writes one batch for each index, with the key <c>key-INDEX</c> and the value of <see cref="ValueOf"/>.</summary>
    public async Task ProduceAsync(string topic, int count, int partition = 0, int first = 0)
    {
        await using var producer = new KafkaProducer(new() { BootstrapServers = kafka.BootstrapServers });
        foreach (var index in Enumerable.Range(first, count))
        {
            await producer.ProduceAsync(new(topic, $"key-{index}", ValueOf(index)) { Partition = partition });
        }
    }

    public async ValueTask DisposeAsync()
    {
        await kafka.DisposeAsync();
        if (ownsStore)
        {
            // A cancelled upload may still be removing its file.
            await Eventually.Holds(() => Xunit.Record.Exception(() => Directory.Delete(store.Root, recursive: true)) is null);
        }
    }
}

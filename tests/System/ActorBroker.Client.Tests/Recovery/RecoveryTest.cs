using ActorBroker.Harness;
using ActorBroker.Testing;

namespace ActorBroker.Client.Tests;

/// <summary>Gives each test its own cluster with the topic "t" of two partitions.</summary>
public abstract class RecoveryTest : IAsyncLifetime
{
    protected TestKafka Kafka { get; private set; } = null!;

    public async Task InitializeAsync() => Kafka = await TestKafka.StartAsync(options => Configure(options.Topic("t", partitions: 2)));

    public virtual async Task DisposeAsync() => await Kafka.DisposeAsync();

    protected virtual void Configure(TestKafkaOptions options)
    {
    }

    protected static ProducerRecord RecordOf(string value, int partition = 0, string topic = "t") =>
        new(topic, null, value) { Partition = partition };

    protected static async Task<string?> NextAsync(RecordConsumer consumer) => (await consumer.ConsumeAsync(Eventually.Deadline))?.ValueText;

    /// <param name="settings">Each as <c>name=value</c>.</param>
    protected IEnumerable<KeyValuePair<string, string>> Properties(params string[] settings) =>
        settings.Prepend($"bootstrap.servers={Kafka.BootstrapServers}").Prepend("auto.offset.reset=earliest").Prepend("fetch.max.wait.ms=50")
            .Select(static setting => setting.Split('=')).Select(static parts => KeyValuePair.Create(parts[0], parts[1]));

    protected KafkaProducer Producer(params string[] settings) => new(ProducerOptions.FromProperties(Properties(settings)));

    protected KafkaConsumer Consumer(params string[] settings) => new(ConsumerOptions.FromProperties(Properties(settings)));

    protected async Task ProduceAsync(int partition, params IEnumerable<string> values)
    {
        await using var producer = Producer();
        foreach (var value in values)
        {
            await producer.ProduceAsync(RecordOf(value, partition));
        }
    }

    protected async Task<List<string>> ValuesAsync(string topic = "t", bool committed = false) =>
        [.. (await Kafka.RecordsAsync(topic, committed)).Select(static record => record.ValueText!)];
}
